from algorithms.corrections import corrected, listening


def test_a_correction_is_heard_only_while_somebody_listens():
    heard = []
    corrected("0.2.0", "before")
    with listening(lambda release, clause: heard.append((release, clause))):
        corrected("0.2.0", "during")
    corrected("0.2.0", "after")
    assert heard == [("0.2.0", "during")]
