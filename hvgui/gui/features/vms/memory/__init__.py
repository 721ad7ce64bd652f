"""Dynamic Memory and the memory of nodes: graphs, forecasts and simulated demand."""
