"""The logs of a directory, as they grow. The kernel says which have (inotify(7)): a hundred that are silent cost nothing."""
import ctypes
import os
import select
import struct
import time

IN_MODIFY, IN_Q_OVERFLOW = 0x2, 0x4000
EVENT = struct.Struct("iIII")       # watch, mask, cookie, length of the name that follows


class Logs:
    def __init__(self, directory):
        libc = ctypes.CDLL(None, use_errno=True)
        self.directory, self._files = directory, {}
        self._news = libc.inotify_init1(os.O_CLOEXEC)
        if self._news < 0 or libc.inotify_add_watch(self._news, os.fsencode(directory), IN_MODIFY) < 0:
            raise OSError(ctypes.get_errno(), f"cannot watch {directory}")
        self._waiting = select.poll()
        self._waiting.register(self._news, select.POLLIN)

    def close(self):
        os.close(self._news)
        for file in self._files.values():
            file.close()

    def _grown(self, patience) -> set:
        events = os.read(self._news, 1 << 20) if self._waiting.poll(1000 * patience) else b""
        names, at = set(), 0
        while at < len(events):
            _, mask, _, size = EVENT.unpack_from(events, at)
            at += EVENT.size + size
            names.update(os.listdir(self.directory) if mask & IN_Q_OVERFLOW else [events[at - size:at].rstrip(b"\0").decode()])
        return {name for name in names if name.endswith(".log")}

    def read(self, patience):
        """Yields (moment, the file's name, its new whole lines). Waits at most so many seconds for the first."""
        for name in self._grown(patience):
            if name not in self._files:
                self._files[name] = open(os.path.join(self.directory, name), "rb", buffering=0)
            new = self._files[name].read()
            whole = new.rfind(b"\n") + 1
            if whole < len(new):
                self._files[name].seek(whole - len(new), os.SEEK_CUR)
            yield time.monotonic(), name, new[:whole]
