"""Reading and writing files safely: atomic writes, locks, sparse files, text encodings, CSV and SQLite.

Whatever saves a file begins with `atomic_write.py`. Only `cluster_privacy.py` knows about clusters.
"""
