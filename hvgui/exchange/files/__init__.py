"""Reading and writing files safely: atomic writes, locks, sparse files, text encodings and CSV."""
