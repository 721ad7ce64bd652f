"""One class for each kind of real step. `kind` says what each has to answer, and `catalogue` lists them."""
