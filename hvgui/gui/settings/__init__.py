"""The Settings window of every kind of object: pages at the left, one form at the right, the answer above the buttons.

`commands` lists the pages of each kind. A page (`page.SettingsPage`) builds cards of `Setting`s, and returns the
requests that change them. `window` keeps the changes of all pages until Save, and then sends the requests.
"""
