"""What a chart adds to its plot: the `legend`, the `readout`, and the `gestures` that change its `time_axis`."""
