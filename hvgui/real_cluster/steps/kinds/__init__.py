"""One class for each kind of real step. `kind.py` says what each has to answer, and `catalogue.py` lists them."""
