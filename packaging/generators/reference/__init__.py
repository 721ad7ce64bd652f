"""The guide's tables, made from the parsers and records that they describe.

Begin with `../write_reference.py`, which puts them between the marks in the guide's pages. Each file here has one kind.
"""
