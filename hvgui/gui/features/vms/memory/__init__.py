"""The job Dynamic Memory, and the graphs of memory.

`form` collects edits, and `draft` turns them into checked requests, which `job` sends. `outlook` knows the present and
the forecast, `diagnosis` judges them for one VM, and `answer` and `graphs` present them. `dialog` joins the parts.
"""
