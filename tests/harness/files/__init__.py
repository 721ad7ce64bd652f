"""Writers and readers of the files that hvgui imports and exports."""
