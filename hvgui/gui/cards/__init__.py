"""Draws a cluster as cards of nodes with their VMs as tiles.

Any feature can describe a cluster as a `picture.ClusterPicture` and show it in a `view.CardsView`, or paint it with
`layout.lay_out` and `painting.paint_cards`. `lab_picture` describes the open lab, and `job_picture` shows it in a job.
"""
