"""Forms: fields declared as data, and their layout.

Begin with `fields.py`, which defines a `Field`, and `form_page.py`, which lays fields out in rows. The other files are
single controls.
"""
