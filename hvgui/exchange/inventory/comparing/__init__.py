"""Compares two readings of a cluster, and carries what was set in a lab over to the newer one.

`facts.py` says what is compared, `changes.py` compares it, and `change_words.py` describes each difference.
`carried_over.py` and `entered_values.py` keep the lab's own settings.
"""
