"""Move storage and Move VMs off: two forms for the same job."""
