"""mail_server.py FILE: a mock SMTP server on a test host's loopback, which appends each message to FILE."""
import socketserver
import sys


class Session(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.reply("220 ready")
        for line in self.rfile:
            command = line[:4].upper()
            if command == b"QUIT":
                self.reply("221 closing")
                return
            if command == b"DATA":
                self.receive_message()
            else:
                self.reply("250 ok" if command in (b"EHLO", b"MAIL", b"RCPT") else "502 unknown command")

    def receive_message(self) -> None:
        self.reply("354 send the message")
        lines = []
        while (line := self.rfile.readline()) != b".\r\n":
            if not line.endswith(b"\r\n"):
                self.reply("550 lines must end with CRLF")
                return
            lines.append(line.removesuffix(b"\r\n") + b"\n")
        with open(sys.argv[1], "ab") as mailbox:
            mailbox.writelines(lines)
        self.reply("250 accepted")

    def reply(self, text: str) -> None:
        self.wfile.write(f"{text}\r\n".encode())


if __name__ == "__main__":
    socketserver.TCPServer(("127.0.0.1", 25), Session).serve_forever()
