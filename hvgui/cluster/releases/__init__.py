"""Facts about the releases of Windows Server and about server processors, as data."""
