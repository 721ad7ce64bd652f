"""Load balancing. `balance` is the job that runs a plan or a recommendation: begin with `balance/dialog.py`.

`tips_badge` counts the recommendations in the menu bar, and `properties` describes them and power optimization.
"""
