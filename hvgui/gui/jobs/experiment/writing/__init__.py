"""The other conditions of Add disk, Import and Move storage: the speed of the device that limits the job."""
