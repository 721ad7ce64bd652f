"""An example of every request, and the labs in which it is valid, refused or endangered."""
