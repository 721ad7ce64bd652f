"""The widgets that dialogs and wizards are built from.

A dialog that sends requests to the cluster is a single function that declares its fields and the requests they
produce::

    def link_speed(links: tuple[Ref, ...], context: CommandContext) -> RequestPage:
        speed = quantity("link speed", tr("Speed"), now, LINK_SPEED)
        return RequestPage(context, tr("Set speed"), (speed,), lambda: (SetLinkSpeed(..., speed.value),), ...)

A command opens it by its name: `run=opens("features.network.link_dialogs:link_speed", ...)`. The page checks the
requests after every change, shows any problems, and disables its main button if necessary.

The parts are in `forms`: `fields`, `lists`, `file_forms`, `request_page`, and `form_page` for tabs and rows of several
fields. A form that works on files is a `WorkPage`, and a wizard step is a `FormPage` in a `Wizard`. Slow questions to
the lab go through a `LiveQuery`.
"""
