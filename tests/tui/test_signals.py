"""What the screen does about signals, without a terminal. `test_terminal.py` sends them to real processes."""

import signal

import pytest

from tui.live.signals import Ending


@pytest.mark.skipif(not hasattr(signal, "alarm"), reason="Windows has no alarm")
def test_once_the_screen_has_closed_no_alarm_interrupts_the_saving_of_the_run():
    ending, asked = Ending(), []
    with ending.watched():
        ending.leave = lambda: asked.append("to leave")
        signal.raise_signal(signal.SIGTERM)
        assert asked == ["to leave"]
        assert signal.getitimer(signal.ITIMER_REAL)[0] > 0

        ending.screen_closed()

        assert signal.getitimer(signal.ITIMER_REAL)[0] == 0
    assert ending.code == 128 + signal.SIGTERM


@pytest.mark.skipif(not hasattr(signal, "SIGHUP"), reason="Windows has no SIGHUP")
def test_only_a_second_ctrl_c_interrupts_the_saving_of_the_run():
    ending = Ending()
    with ending.watched():
        ending.leave = lambda: None
        ending.screen_closed()
        for number in (signal.SIGHUP, signal.SIGHUP, signal.SIGTERM, signal.SIGINT):
            signal.raise_signal(number)
        with pytest.raises(KeyboardInterrupt):
            signal.raise_signal(signal.SIGINT)
