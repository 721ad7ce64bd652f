"""The findings of Health that the lab doesn't simulate, and the warnings that requests get from them."""
