"""The graphs on the page of an object. A `graph_panel` puts their charts into a `chart_gallery`."""
