"""A patch night tells the addresses when it's the user's turn, also while `hvgui follow` sends the alerts."""

import pytest
from pytestqt.qtbot import QtBot

from hvgui.exchange.delivery.addresses import save_addresses
from hvgui.gui.shell.following.sent_alerts import SentAlerts, addresses_path, remember_sending
from hvgui.real_cluster.alerts.presence import announce_alerts
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from tests.harness.real_cluster.own_servers import MailServer
from tests.stories.following.test_patch_night import Follow, Night

pytestmark = pytest.mark.slow


def test_each_turn_is_sent_once(qtbot: QtBot, follow: Follow) -> None:
    night = Night(qtbot, follow, "san")
    followed = night.followed
    first, second, _ = night.names
    night.until_it_says(f"Drain {first}")
    status = followed.session.following
    of_follow = announce_alerts(status)
    with MailServer().running() as mail:
        save_addresses(mail.address, addresses_path(status.recording))
        remember_sending(status.recording, True)
        followed.window.findChild(SentAlerts).follow_settings()
        node = followed.node(first, simulated=True)
        followed.simulated.apply(DrainNode(node))
        night.until_it_says(f"Update and restart {first}")
        night.restarts.begin(first, off_seconds=300)
        night.until_it_says(f"Resume {first}")
        followed.read(20)
        followed.simulated.apply(ResumeNode(node, failback=True))
        night.until_it_says(f"Drain {second}")
        qtbot.waitUntil(lambda: len(mail.mails) >= 3)
    of_follow.release()
    subjects = [subject.partition(": ")[2] for subject in mail.subjects]
    assert subjects == [f"Update and restart {first}", f"{first} is back. Resume it", f"Drain {second}"]
