"""What tests share: builders, mocks and drivers, by subject. Import them as `tests.harness.<subject>.<module>`."""
