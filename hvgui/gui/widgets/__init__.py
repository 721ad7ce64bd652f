"""The widgets that dialogs and wizards are built from.

A dialog that sends requests to the cluster is a single function that declares its fields and the requests they
produce::

    def link_speed(links: tuple[Ref, ...], context: CommandContext) -> RequestPage:
        speed = quantity("link speed", tr("Speed"), now, LINK_SPEED)
        return RequestPage(context, tr("Set speed"), (speed,), lambda: (SetLinkSpeed(..., speed.value),), ...)

and a command opens it by its name: `run=opens("network.link_pages:link_speed", the_links)`. The page checks the
requests after every change, shows any problems, and disables its main button if necessary. Fields are in `fields`,
lists in `listing`, files in `file_forms`, tabs and rows of several fields in `form_page`. A form that works on files is
a `WorkPage`, and a wizard step is a `FormPage` in a `Wizard`. All queries from a window to the lab go through
`LabQuestions`.
"""
