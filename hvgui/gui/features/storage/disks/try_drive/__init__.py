"""Try the new drive: a guest writes to one of its disks, in a lab.

job.py      the job, its words, and how far the disk has filled
views.py    its two graphs: the guest's traffic, above the file
panel.py    the field and the button that Add disk shows once the drive is there
dialog.py   a dialog of its own, for a write that is opened from Tasks
"""
