"""Keeps the names that earlier releases offered at this path. New code imports them from their own modules."""

# ruff: noqa: F401

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.forecasts.cluster_wide import ClusterForecast, affects_whole_cluster, cluster_forecast_text, is_over
from hvgui.lab.forecasts.deadlines import HORIZON_SECONDS
from hvgui.lab.forecasts.destinations import MAX_DESTINATION_SECONDS, destinations_from_state, forecast_destinations
from hvgui.lab.forecasts.drains import MAX_DRAIN_SECONDS, drains_in, forecast_drain
from hvgui.lab.forecasts.guessed_times import MODEL_SHARE as SHARE
from hvgui.lab.forecasts.milestones import MAX_MILESTONE_SECONDS, milestones, milestones_from
