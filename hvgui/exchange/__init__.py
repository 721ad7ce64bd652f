"""Files in and out: inventories, samples, VM imports and exports, disk files, runbooks and reports."""
