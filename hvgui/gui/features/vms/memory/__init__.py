"""The job Dynamic Memory, and the graphs of memory.

`form` collects edits, and `lab/drafts/memory.py` turns them into checked requests, which `job` sends.
`outlook` knows the present and the forecast, and `diagnosis` judges them for one VM. `answer` and `graphs` present
them, and `dialog` joins the parts.
"""
