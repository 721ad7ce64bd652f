"""Reading and writing files safely: atomic writes, locks, sparse files, text encodings, CSV and SQLite.

The modules know nothing about clusters. Whatever saves a file begins with `atomic_write.py`.
"""
