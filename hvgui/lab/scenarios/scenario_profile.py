"""Reads the platform of a scenario: `profile = "2012 R2"`, or a `[profile]` table that changes one.

The keys are the fields of the profile's records, so every value of a profile can be overridden.
"""

from __future__ import annotations

from typing import TypeVar

import msgspec

from hvgui.cluster.profiles import PROFILES, MigrationTimings, Profile, StopRule, profile_named
from hvgui.lab.scenarios.scenario_fields import key_of, with_written
from hvgui.lab.scenarios.scenario_table import Table

_LEAST_RATE = 1000.0

R = TypeVar("R", bound=msgspec.Struct)


def read_profile(root: Table, base: Profile, instead: Profile | None = None) -> Profile:
    """Return the platform of the scenario. `base`: the cluster's own."""
    if not root.is_table("profile"):
        name = root.text("profile")
        asked = base if name is None else root.choice("profile", PROFILES) or base
        return instead or asked
    table = root.needed("profile", root.table("profile"))
    named = table.choice("base", PROFILES) or base
    named = instead or named
    profile = _overridden(
        table,
        named,
        pass_rule=_overridden(table, named.pass_rule),
        timings=_overridden(table, named.timings),
        limits=_overridden(table, named.limits),
        features=_overridden(table, named.features),
        failures=_overridden(table, named.failures),
    )
    table.close()
    _check(table, profile)
    return profile


def profile_keys() -> tuple[str, ...]:
    """Return all keys of a `[profile]` table."""
    profile = profile_named("2008 R2")
    records = (profile.pass_rule, profile.timings, profile, profile.limits, profile.features, profile.failures)
    return ("base", *(key_of(field) for record in records for field in _plain_fields(record)))


def _overridden(table: Table, record: R, **parts: msgspec.Struct) -> R:
    return msgspec.structs.replace(with_written(table, record, *_plain_fields(record)), **parts)


def _plain_fields(record: msgspec.Struct) -> list[str]:
    """Return the record's own fields, excluding nested records and its name."""
    names = (name for name in record.__struct_fields__ if name != "name")
    return [name for name in names if not isinstance(getattr(record, name), msgspec.Struct)]


def _check(table: Table, profile: Profile) -> None:
    rule = profile.pass_rule
    if rule.stop is StopRule.HYPER_V and rule.max_passes < 1:
        raise table.error("'max_passes' can only be 0 (no limit) with the stop rule 'threshold'.", "max_passes")
    if rule.max_passes < 1 and rule.blackout_target_seconds < 0.001:
        sentence = "with 'blackout_target' below 1 ms and no limit for 'max_passes', migrations would never end."
        raise table.error(sentence, "blackout_target")
    if profile.live_migrations_per_node < 1:
        raise table.error("'live_migrations_per_node' must be at least 1.", "live_migrations_per_node")
    timings: MigrationTimings = profile.timings
    for key, rate in (
        ("bandwidth_cap", timings.bandwidth_cap_bytes_per_second),
        ("stream", timings.stream_bytes_per_second),
    ):
        if rate and rate < _LEAST_RATE:
            raise table.error(f"'{key}' must be at least 1 kB/s. Use 0 for no limit.", key)
    if timings.compression_core_bytes_per_second < _LEAST_RATE:
        raise table.error("'compression_core' must be at least 1 kB/s.", "compression_core")
