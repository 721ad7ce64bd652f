"""Rules derived from the records: connectivity, quorum, storage access, versions and consistency."""
