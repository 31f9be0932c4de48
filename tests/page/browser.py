"""A Chromium without a screen, and what tests ask of the page in it."""
import os
import re
import shutil

from harness.agents import ROOT
from harness.cases import Skipped
from harness.waiting import check, check_equal, wait_until

HTTP_PORT = 7374
PAGE = os.path.join(ROOT, "agent/frontends/http/page")
# Chromium logs every failed request. These are expected while the leader changes or the agent starts.
UNAVAILABLE = re.compile(r"/v1/(jobs|locks|services) - Failed to load resource: .* status of 503")


def serving(cluster, name=None, config="", **options):
    """A musterd that serves the page as it stands in the tree; not started."""
    ip = options.pop("ip", None) or cluster.address()
    agent = cluster.add("muster", name, ip=ip, config=f'http_files = "{PAGE}"\n{config}',
                        extra=[f"--http-addr={ip}:{HTTP_PORT}", *options.pop("extra", ())], **options)
    agent.url = f"http://{ip}:{HTTP_PORT}/"
    return agent


class Browser:
    """One window. `close()` ends it."""

    def __init__(self, width=1280, height=900, scheme="light", calm=True):
        try:
            from selenium import webdriver
            from selenium.webdriver.chrome.service import Service
        except ImportError:
            raise Skipped("no Selenium (package python3-selenium)") from None
        driver, chromium = shutil.which("chromedriver"), shutil.which("chromium")
        if not driver or not chromium:
            raise Skipped("no Chromium (packages chromium and chromium-driver)")
        options = webdriver.ChromeOptions()
        options.binary_location = chromium
        # Without a sandbox: it cannot have one as root, and sees nothing but this page.
        for flag in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
                     "--disable-background-networking", *(("--force-prefers-reduced-motion",) if calm else ())):
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=Service(driver), options=options)
        self.driver.set_page_load_timeout(30)
        self.resize(width, height)
        self.prefer(scheme)

    def close(self):
        self.driver.quit()

    def resize(self, width, height=900):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})

    def prefer(self, scheme):
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                    {"features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def open(self, agent, members):
        """Opens its page, and waits until it shows so many members and follows the history."""
        self.driver.get(agent.url)
        self.js("window.sameDocument = true; performance.setResourceTimingBufferSize(10000)")
        wait_until(lambda: self.text("#connection") == "✓ Live" and len(self.rows()) == members and self.js(
            "return document.querySelectorAll('#changes li').length > 0"), 40,
            lambda: f"{members} members: {self.rows()}; {self.text('#connection')}; {self.console()}")
        return self

    # ---- what is on the page ----

    def js(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def text(self, selector):
        return self.js("return document.querySelector(arguments[0])?.textContent.trim()", selector)

    def texts(self, selector):
        return self.js("return [...document.querySelectorAll(arguments[0])].map(e => e.textContent.trim())", selector)

    def rows(self) -> dict:
        """The table: {name: its cells, by their titles}, in the order of its rows."""
        return dict(self.js("""
            return [...document.querySelectorAll('#member-rows .member')].map(tr => [
                tr.querySelector('.open').textContent,
                {status: tr.dataset.status, shown: tr.querySelector('.status').textContent.trim(),
                 ...Object.fromEntries([...tr.querySelectorAll('td')].map(td => [td.dataset.title, td.textContent]))}])"""))

    def statuses(self) -> dict:
        return {name: row["status"] for name, row in self.rows().items()}

    def tile(self, title):
        return self.js("""return [...document.querySelectorAll('.tile')].find(
            t => t.querySelector('dt').textContent === arguments[0])?.querySelector('dd').textContent""", title)

    def click(self, selector):
        self.driver.find_element("css selector", selector).click()

    def press(self, *keys):
        from selenium.webdriver.common.action_chains import ActionChains
        for key in keys:
            ActionChains(self.driver).send_keys(key).perform()

    def type_into(self, selector, text):
        field = self.driver.find_element("css selector", selector)
        field.clear()
        field.send_keys(text)

    def focused(self):
        """What has the focus: its id, or else its classes."""
        return self.js("const e = document.activeElement; return e.id || e.className || e.tagName")

    def look_away(self, away):
        """As if another window were before this one, or no longer."""
        self.js("""Object.defineProperty(document, 'hidden', {value: arguments[0], configurable: true});
                   document.dispatchEvent(new Event('visibilitychange'))""", away)

    def requests(self, path="") -> int:
        return self.js("return performance.getEntriesByType('resource').filter(e => e.name.includes(arguments[0])).length", path)

    def in_past(self) -> bool:
        return self.js("return document.documentElement.hasAttribute('data-past') && !document.getElementById('past').hidden")

    # ---- what must not be ----

    def console(self) -> list:
        """What was written to it since it was last read."""
        return [entry["message"] for entry in self.driver.get_log("browser") if not UNAVAILABLE.search(entry["message"])]

    def check_sound(self):
        """Nothing on the console, no other origin, never loaded again, and no element that a name could have made."""
        check_equal(self.console(), [], "the console")
        check(self.js("return window.sameDocument === true"), "the page was loaded again")
        origin = self.js("return location.origin")
        elsewhere = self.js("""return performance.getEntriesByType('resource').map(e => e.name)
            .filter(name => !name.startsWith(location.origin + '/'))""")
        check_equal(elsewhere, [], f"requests to others than {origin}")
        strange = self.js("""
            const known = new Set(('html head meta title link script body a nav header h1 span bdi p button noscript section ' +
                'strong main dl div dt dd h2 h3 form label input select option table thead tr th tbody td details summary ol ' +
                'ul li time output progress code caption svg defs pattern rect path text g circle').split(' '));
            return [...document.querySelectorAll('*')].filter(e => !known.has(e.localName) ||
                [...e.attributes].some(a => a.name.startsWith('on') || a.name === 'style' || a.name === 'srcdoc'))
                .map(e => e.cloneNode(false).outerHTML).filter(text => !/^<title[ >]/.test(text))""")
        check_equal(strange, [], "elements or attributes that are not the page's own")
        check_equal(self.js("return document.scripts.length"), 2, "scripts")
