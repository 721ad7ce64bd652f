"""Video stream and clients page: who uses a VM over the network and would notice a migration."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.clients import Clients, VideoStream
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.gui.kit.fields import decimal, number, tick
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import Setting
from hvgui.requests.guests import SetClients

_BYTES_IN_MEGABIT = 125_000.0


def clients_line(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe the video stream, or how many clients are connected."""
    del cluster
    video = vm.clients.video
    if video is not None:
        return tr("{rate} Mbit/s to 1 client", rate=f"{video.bytes_per_second / _BYTES_IN_MEGABIT:g}")
    return counted(vm.clients.connections, "{count} client", "{count} clients")


def _video(vm: VirtualMachine) -> VideoStream:
    return vm.clients.video or VideoStream()


class ClientsPage(SettingsPage):
    """These settings belong to the simulation. A real cluster doesn't have them."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__(subject, tr("Video stream and clients"), "vm clients")
        self.connections = Setting(
            number("connections", tr("&Connections"), 0, (0, 1_000_000)),
            tr("connections"),
            lambda vm: vm.clients.connections,
            note=tr("TCP connections that a long interruption would break."),
            write=lambda value: f"{value:,}",
        )
        self.guest_cluster = Setting(
            tick("guest cluster", tr("Member of a guest cluster"), False),
            tr("guest cluster"),
            lambda vm: vm.clients.guest_cluster,
            note=tr("Its heartbeat is the first connection to time out."),
        )
        self.streams = Setting(
            tick("video", tr("Streams a &video to one client"), False),
            tr("video stream"),
            lambda vm: vm.clients.video is not None,
        )

        def no_video() -> str:
            return "" if self.streams.of(subject.first) else tr("No video is being streamed.")

        rate = decimal(
            "bit rate", tr("&Bit rate"), 0.0, (0.1, 8_000.0), factor=_BYTES_IN_MEGABIT, unit=tr("Mbit/s"), gray=no_video
        )
        self.rate = Setting(rate, tr("bit rate"), lambda vm: _video(vm).bytes_per_second)
        buffer = decimal("buffer", tr("Client's b&uffer"), 0.0, (0.1, 3_600.0), unit=tr("s"), gray=no_video)
        self.buffer = Setting(
            buffer,
            tr("client's buffer"),
            lambda vm: _video(vm).buffer_seconds,
            note=tr("How long the video keeps playing while the VM is paused."),
        )
        self.now(self.connections, self.guest_cluster)
        self.card(tr("Video stream"), self.streams, self.rate, self.buffer)

    def asks(self, vm: VirtualMachine) -> Iterator[SetClients]:
        stream = VideoStream(self.rate.of(vm), self.buffer.of(vm)) if self.streams.of(vm) else None
        yield SetClients(vm.id, Clients(self.connections.of(vm), self.guest_cluster.of(vm), stream))
