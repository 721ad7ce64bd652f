"""What Drain, Balance and Migrate of several VMs share: the rows of their migrations, and the cluster's picture.

A job describes its work as `move.VmMove`s, and `view.MovesView` shows them.
"""
