"""A session plans for the displayed state in the background, and answers only the newest request."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.results.balance_plan import LoadBasis
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.balancing.planner import Wish
from hvgui.engine.new_world import new_world
from hvgui.exchange.building.samples import sample
from hvgui.lab.forecasts.nodes.balancing import plan_balance
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import PauseNode

PATIENCE_SECONDS = 30.0


@pytest.fixture
def session(tmp_path: Path) -> Iterator[Session]:
    """It answers nothing until it's started."""
    session = Session.new(sample("small-business"), seed=7, path=tmp_path / "lab.hvlab")
    yield session
    session.close()


@pytest.mark.slow
def test_session_plan_matches_the_plan_of_its_world(session: Session) -> None:
    session.start()
    world = new_world(sample("small-business"), seed=7)
    for wish, loads in (
        (Wish(), LoadBasis.USUAL),
        (Wish(policy=Policy.PACK, stay=frozenset({VmId(3)})), LoadBasis.NOW),
    ):
        assert session.plan(wish, loads).result(PATIENCE_SECONDS) == plan_balance(world, wish, loads)


@pytest.mark.slow
def test_plan_uses_the_present_state_and_changes_nothing(session: Session) -> None:
    session.start()
    first = session.plan(Wish(emptied=frozenset({NodeId(0)}))).result(PATIENCE_SECONDS)
    assert {move.source for move in first.moves} >= {NodeId(0)}
    assert session.submit(PauseNode(NodeId(1))).result(PATIENCE_SECONDS).accepted
    second = session.plan(Wish()).result(PATIENCE_SECONDS)
    assert all(move.target != NodeId(1) for move in second.moves)
    move = next(move for move in first.moves if move.target != NodeId(1))
    assert session.submit(LiveMigrate(move.vm, move.target)).result(PATIENCE_SECONDS).accepted


def test_only_the_newest_plan_is_made(session: Session) -> None:
    answers = [session.plan(Wish(most_moves=most)) for most in (1, 2, 3)]
    session.start()
    assert len(answers[-1].result(PATIENCE_SECONDS).moves) <= 3
    assert all(answer.cancelled() for answer in answers[:-1])


def test_closed_lab_delivers_no_plan(session: Session) -> None:
    answer = session.plan(Wish())
    session.close()
    assert answer.cancelled() or isinstance(answer.exception(0), LabError)
    later = session.plan(Wish())
    assert later.cancelled() or isinstance(later.exception(0), LabError)
