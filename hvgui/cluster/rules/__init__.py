"""What follows from the records: connectivity, quorum, access to storage, versions and consistency."""
