"""The settings of a VM in one window: hardware and management at the left, the selected page at the right.

A page (`page.SettingsPage`) declares its values as `Setting`s in cards, and the requests that change them. The window
keeps the changes of all pages until Save and then sends the requests. Unchanged values follow the cluster.
`window.PAGES` lists the pages in their order.
"""
