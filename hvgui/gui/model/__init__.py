"""What the window knows about the lab, and the words for every state. Contains no widgets.

Begin with `bridge.py`, which receives the session's frames and sends requests. `cluster_view.py` tells the views what
has changed, and `objects.py` identifies what can be selected. Slow questions go through `live_query.py`, and long work
on the main thread through `scheduling`. The texts and icons of states are in `labels`.
"""
