"""The Overview tab: the open lab as cards and tiles, with a status line above and graphs below.

Begin with `tab.py`. `lab_cards.py` has the cards, `drops.py` their drag and drop, `small_graphs.py` the graphs, and
`top_line.py` the line of `status_items.py`. `gui/cards` paints the cards. `node` has the rest of a node's page.
"""
