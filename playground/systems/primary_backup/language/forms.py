"""The names of the servers of a primary and its backups in the command language."""

from playground.model import Form, Forms

FORMS = Forms(
    selectors=(
        Form(
            "primary",
            "primary(SERVICE)",
            "a primary; after a partition there may be several",
            "primary(primary_backup)",
        ),
        Form("backup", "backup(SERVICE)", "a random backup", "backup(primary_backup)"),
    ),
    roles=("primary", "backup"),
)
