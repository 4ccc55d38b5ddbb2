"""Whether a stored run still replays as it was saved, and what to tell the user if it does not.

Start with `saving`, which writes down how a run went. `comparing` holds a replay against that, and looks in
`corrections` for a bug fix that explains a difference. `telling` describes a run without playing it.

The format of the file is not here, but in `playground.session.recording`.
"""
