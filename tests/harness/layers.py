"""The layers of the import contracts, for tests that hold something else against them."""

import configparser
from pathlib import Path

CONTRACTS = Path(__file__).resolve().parents[2] / ".importlinter"


def layers_of(container: str) -> dict[str, int]:
    """Return the layer of each module in a package, counted from the top. Without a contract, there are none."""
    contracts = configparser.ConfigParser()
    contracts.read_string(CONTRACTS.read_text(encoding="utf-8"))
    depths = {}
    for contract in contracts.values():
        if contract.get("containers") == container:
            for depth, layer in enumerate(contract["layers"].strip().splitlines()):
                depths |= dict.fromkeys(layer.split(" | "), depth)
    return depths
