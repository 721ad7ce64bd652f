"""Inventories of real clusters: collecting, reading, comparing, anonymizing and writing them."""
