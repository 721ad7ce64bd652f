"""The part of the help that lists the JSON keys which several commands print.

Each command lists its own keys in the same form, from which the guide's tables are made. A row has the keys of one
object, after its path, where `[]` marks a list. Everything that isn't a key stands in parentheses. An object needs a
row, unless such a note says what it holds.
"""

SHARED_KEYS = """\
JSON keys that several commands share:
  node_failure (the verdict, or null for a standalone host): value (yes, yes at a price, unknown or no), rating,
    sentence, failing (the worst node), harmless (how many nodes get a plain yes), judged (how many were tried),
    load_share (what the VMs would need of an overloaded node's processors, or null)
  node_failure.reasons[]: code, objects, text
  assessment: rating (good, unknown, in_progress, warning or bad), node_failure (as above), n_minus_1 (its value,
    where yes at a price counts as yes), assumed, not_checked
  assessment.statements[] (worst first): aspect, rating, subject, text

"""
