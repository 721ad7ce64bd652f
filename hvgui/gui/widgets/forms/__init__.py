"""Forms: fields declared as data, and their layout."""
