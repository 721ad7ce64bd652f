"""Forms: fields declared as data, their layout, and pages that send requests or work on files."""
