"""Asks for the parts of a mail account, and writes its address."""

from collections.abc import Callable

from PySide6.QtWidgets import QLineEdit, QWidget

from hvgui.exchange.delivery.mail_account import USUAL_PORTS, Encryption, MailAccount
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import Field, choice, number, text
from hvgui.gui.widgets.question import QuestionDialog

_PORTS = (1, 65_535)
_EMPTY = MailAccount("", USUAL_PORTS[Encryption.STARTTLS], Encryption.STARTTLS, "", "", "", "")


class MailForm(QuestionDialog):
    """A form that neither saves nor sends. `on_address` gets the line for the file of addresses."""

    def __init__(self, parent: QWidget, on_address: Callable[[str], object], edited: MailAccount | None = None) -> None:
        shown = edited or _EMPTY
        encryptions = {Encryption.STARTTLS: tr("STARTTLS"), Encryption.TLS: tr("TLS"), Encryption.NONE: tr("None")}
        self.server = text("mail server", tr("&Server"), shown.server, example="mail.example.com")
        self.encryption = choice("mail encryption", tr("&Encryption"), shown.encryption, encryptions)
        self.port = number("mail port", tr("P&ort"), shown.port, _PORTS)
        without_login = tr("Empty for a relay without a login")
        self.account = text("mail account", tr("&Account"), shown.account, example=without_login)
        self.password = _password_field(shown.password)
        self.sender_mailbox = text("mail sender", tr("Se&nder"), shown.sender, example="hvgui@example.com")
        mailboxes = shown.recipients.replace(",", ", ")
        self.recipients = text(
            "mail recipients", tr("&Recipients"), mailboxes, example="ann@example.com, bob@example.com"
        )
        self._verb = tr("Change") if edited else tr("Add")
        super().__init__(
            parent,
            tr("How should hvgui send mail?"),
            name="mail form",
            verb=self._verb,
            title=tr("Edit mail") if edited else tr("Add mail"),
            field=self.server,
            more_fields=(self.encryption, self.port, self.account, self.password, self.sender_mailbox, self.recipients),
            on_accept=lambda: on_address(self._entered().address()),
        )
        self.encryption.changed.connect(self._suggest_port)
        for field in self.fields:
            field.changed.connect(self._update_button)
        self._update_button()

    def _entered(self) -> MailAccount:
        return MailAccount(
            server=self.server.value,
            port=self.port.value,
            encryption=self.encryption.value,
            account=self.account.value,
            password=self.password.value,
            sender=self.sender_mailbox.value,
            recipients=self.recipients.value,
        )

    def _suggest_port(self) -> None:
        if self.port.value in USUAL_PORTS.values():
            self.port.value = USUAL_PORTS[self.encryption.value]

    def _update_button(self) -> None:
        self.buttons.set_main_button(self._verb, self._entered().why_incomplete(), is_waiting=True)


def _password_field(password: str) -> Field[str]:
    """Spaces at the ends belong to a password."""
    line = QLineEdit(password)
    line.setEchoMode(QLineEdit.EchoMode.Password)
    return Field("mail password", tr("&Password"), line, (line.text, line.setText), (line.textChanged,))
