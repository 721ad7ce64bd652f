"""The widgets that dialogs are built from.

A dialog that isn't a job or a page of Settings is one function that declares its field and the requests it produces::

    def link_speed(links: tuple[Ref, ...], context: CommandContext) -> RequestQuestion:
        speed = quantity("link speed", tr("Speed"), now, LINK_SPEED)
        return RequestQuestion(context, sentence, lambda: [SetLinkSpeed(..., speed.value)], field=speed, ...)

With several fields, it returns a `RequestForm`. A command opens it with `run=opens(lambda: link_speed, ...)`.
`request_review` checks the requests after every change, and shows the result in the answer and the buttons.

The fields are in `forms`. A window without requests is an `AnswerPage` in a `FormDialog`. Slow questions to the lab go
through a `LiveQuery`.
"""
