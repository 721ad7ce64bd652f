"""The texts and icons for the states and settings of objects, by subject."""
