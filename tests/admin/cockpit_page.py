# SPDX-License-Identifier: LGPL-2.1-or-later
"""The browser's side of tests/admin/cockpit*. Runs in the network namespace of kvm1.

    cockpit_page.py LAB SCREENSHOTS PART..."""

import functools
import os
import re
import shutil
import subprocess
import sys

from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException, TimeoutException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.wait import WebDriverWait

LAB, SCREENSHOTS, *PARTS = sys.argv[1:]
HOSTS = "kvm1", "kvm2"
MARKUP = "<img src>"
FRAME = "iframe[name$='/fence-virt'][data-loaded]"
# All text below these elements, without the page's own headings and buttons.
READ_TEXT = """
    const read = node => node instanceof Text ? node.data :
        !node.offsetParent || node.matches(".card-header, .command > :not(code)") ? "" : [...node.childNodes].map(read).join(" ");
    return [...document.querySelectorAll(arguments[0])].map(read).join(" ");"""


def run(host, *words, check=True):
    return subprocess.run([LAB, "exec", host, *words], check=check, stdout=subprocess.PIPE, text=True).stdout


def ctl(host, *words, check=True):
    return run(host, "fence-virtctl", *words, check=check)


def fence_command(domain):
    return "fence_virt", "-T", "127.0.0.1", "-k", "/etc/fence-virt/keys/web.key", "-t", "60", "-o", "reboot", "-n", domain


def send_signal(host, unit, name):
    run(host, "systemctl", "kill", "--kill-who=main", "-s", name, unit)


def words_of(text):
    """Without what depends on the layout or the moment: case, full stops, ages and the count of attempts."""
    return [word.rstrip(".") for word in re.sub(r"\b\d+\s+(s|min|seconds|times)\b", "N", text.lower()).split()]


@functools.cache
def browser():
    options = webdriver.ChromeOptions()
    options.binary_location = shutil.which("chromium")
    options.accept_insecure_certs = True  # Cockpit makes its own
    for flag in ("--headless", "--disable-gpu", "--disable-background-networking", "--disable-component-update"):
        options.add_argument(flag)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    return webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)


class Page:
    """A window with the page of one host: that of kvm1 over HTTP, that of kvm2 over HTTPS."""

    def __init__(self, host):
        self.host, self.browser, self.difference = host, browser(), ""
        self.browser.switch_to.new_window("window")
        self.window = self.browser.current_window_handle
        self.browser.set_window_size(1280, 1000)
        address = run(host, "hostname", "-I").split()[0]
        url = "http://localhost:9090/fence-virt" if host == "kvm1" else f"https://{address}:9090/fence-virt"
        # Cockpit ends a session whose browser has not connected within 15 seconds, as on a busy machine with an empty cache.
        self.check("admin logs in", lambda: any(self.log_in(url) for _ in range(3)))
        self.enter()
        self.shows("with limited access, the page says what is missing", "#verdict", "Administrative access is required")
        self.check("and shows no data", lambda: not self.all("table"))
        self.browser.switch_to.default_content()
        self.visible("#super-user-indicator button").click()
        self.visible("[role=dialog] input[type=password]").send_keys("lab", Keys.ENTER)
        self.wait(lambda: "Administrative access" in self.text("#super-user-indicator"))
        self.press(Keys.ESCAPE)

    def log_in(self, url):
        self.browser.get(url)
        self.visible("#login-user-input").send_keys("admin")
        self.visible("#login-password-input").send_keys("lab", Keys.ENTER)
        self.wait(lambda: self.all(FRAME) or "Connection failed" in self.text("body"))
        return self.all(FRAME)

    def enter(self):
        self.browser.switch_to.window(self.window)
        self.browser.switch_to.frame(self.wait(lambda: self.all(FRAME))[0])
        return self

    def wait(self, condition):
        return WebDriverWait(self.browser, 120, 1, [StaleElementReferenceException]).until(lambda _: condition())

    def all(self, selector):
        return self.browser.find_elements(By.CSS_SELECTOR, selector)

    def visible(self, selector):
        return self.wait(lambda: [element for element in self.all(selector) if element.is_displayed()])[0]

    def text(self, selector):
        return self.browser.execute_script("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join('\\n')", selector)

    def colour(self, selector, name):
        return self.all(selector)[0].value_of_css_property(name)

    def press(self, *keys):
        webdriver.ActionChains(self.browser).send_keys(*keys).perform()

    def check(self, name, condition):
        try:
            self.wait(condition)
            print(f"PASS {self.host}: {name}", flush=True)
        except TimeoutException:
            self.screenshot("failure")
            sys.exit(print(f"FAIL {self.host}: {name}: the page shows {self.text('main')!r}{self.difference}") or 1)

    def shows(self, name, selector, *words):
        self.check(name, lambda: all(word in self.text(selector) for word in words))

    def agrees(self, name, selector, arguments, pattern):
        def compare():
            terminal = ctl(self.host, *arguments, check=False)
            self.difference = f", the terminal {terminal!r}, which should match {pattern!r}"
            return re.search(pattern, terminal, re.S) and words_of(terminal) == words_of(self.browser.execute_script(READ_TEXT, selector))
        self.check(name, compare)
        self.difference = ""

    def has_status(self, state, pattern):
        self.agrees(f"{state}: the status is that of the terminal", "#verdict, #status", ["status"], pattern)

    def has_history(self, state, pattern, *names):
        self.agrees(f"{state}: the history is that of the terminal", "#records", ["history", "--all-hosts", *names], pattern)

    def search(self, name):
        self.visible("#filter").clear()
        self.visible("#filter").send_keys(name, Keys.ENTER)

    def await_refresh(self):
        before = self.text("#time")
        self.wait(lambda: self.text("#time") != before)

    def screenshot(self, name):
        size = self.browser.get_window_size()
        hidden = self.browser.execute_script("scrollTo(0, 0); return document.documentElement.scrollHeight - innerHeight")
        if hidden:
            self.browser.set_window_size(size["width"], size["height"] + hidden)
        self.browser.save_screenshot(f"{SCREENSHOTS}/{name}.png")

    def set_style(self, style):
        self.browser.switch_to.default_content()
        self.visible("#toggle-menu").click()
        self.visible(f"#{style}").click()
        self.press(Keys.ESCAPE)
        self.enter()


open_page = functools.cache(Page)


def page_of(host):
    return open_page(host).enter()


def both_agree(state, on_kvm1, on_kvm2=None, history=None):
    for host, pattern in zip(HOSTS, (on_kvm1, on_kvm2 or on_kvm1)):
        page = page_of(host)
        page.has_status(state, pattern)
        if history:
            page.has_history(state, history)
        page.screenshot(f"{state.replace(' ', '-')}-{host}")


def await_ready():
    for host in HOSTS:
        page_of(host).shows("the site is ready", "#verdict .alert.ok", "Ready: 2 of 2")


def fresh_installation():
    page = page_of("kvm1")
    page.has_status("fresh installation", "^Not ready")
    page.check("no host is called unresponsive", lambda: "unresponsive" not in page.text("main"))
    page.shows("a host without peers shows its own history", "#history", "History of this host", "No such off")
    page.screenshot("fresh")


def working_site():
    page = page_of("kvm2")
    page.set_style("dark")
    page.check("the page follows the dark style", lambda: page.colour("body", "background-color") == "rgba(15, 18, 20, 1)")
    both_agree("ready", "^Ready: 2 of 2")
    for host in HOSTS:
        page = page_of(host)
        zone = run(host, "date", "+%Z").strip()
        page.shows("the time zone is named", "#time", host, zone)
    page = page_of("kvm1")
    page.visible("#run-test").send_keys(Keys.ENTER)
    page.shows("the keyboard starts the test, whose result has a time", "#test", "Tested at 2", "0 failures")
    page.screenshot("test")


def fence_on_other_host():
    page = page_of("kvm1")
    run("kvm2", *fence_command("web2"))
    page.shows("a fence on the other host appears at its guest", "#status", "LAST FENCED")
    both_agree("fence on kvm2", r"LAST FENCED.*web2 +on +(- +)?\d+ (s|min) ago", history=r"kvm2 .*key:web +reboot +web2 .* rebooted")
    page = page_of("kvm1")
    page.search("node1")
    page.has_history("a node without records", "No such off", "node1")
    page.search("node2")
    page.has_history("a node with records", "web2 .* rebooted", "node2")
    page.search("")
    page.has_history("no name", "rebooted")

    def count_logins():
        return run("kvm2", "journalctl", "-t", "sshd", "-t", "sshd-session").count("Accepted publickey")
    before = count_logins()
    for _ in range(5):
        page.await_refresh()
    page.check("while nothing happens, the page does not log in to the other host", lambda: 0 < before == count_logins())


def pause():
    ctl("kvm2", "pause", "1h", "--all-hosts")
    both_agree("pause", "paused", history="pause")
    for host in HOSTS:
        page = page_of(host)
        command = page.visible(".command code").text
        page.shows("a command says that it needs root", ".command", "as root")
        page.visible(".command button").click()
        page.visible("#filter").send_keys(Keys.CONTROL, "v")
        page.check("its button copies it", lambda: page.visible("#filter").get_attribute("value") == command)
        page.visible("#filter").clear()
    page = page_of("kvm1")
    page.browser.execute_script("getSelection().selectAllChildren(document.querySelector('#status .command code'))")
    run("kvm1", *fence_command("web1"))
    page.check("a fence changes the table", lambda: re.search(r"web1\s.* ago", page.text("#status")))
    page.check("the selection outlasts that", lambda: page.browser.execute_script("return String(getSelection())").startswith("fence-virtctl"))
    ctl("kvm2", "pause", "--end", "--all-hosts")


def hung_libvirtd():
    await_ready()
    page = page_of("kvm1")
    page.visible("#run-test").click()
    page.shows("the test passes", "#test", "0 failures")
    send_signal("kvm2", "libvirtd", "STOP")
    both_agree("hung libvirtd", "^Not ready.*libvirt")
    page_of("kvm1").shows("the passed test is no longer shown", "#test", "The status has changed")
    send_signal("kvm2", "libvirtd", "CONT")
    await_ready()


def hung_executor():
    send_signal("kvm2", "fence-virt-exec", "STOP")
    page = page_of("kvm2")
    page.has_status("hung executor", "^Not ready.*not answer")
    page.check("it misses no groups, and is not unresponsive", lambda: not re.search("No groups|unresponsive", page.text("#verdict, #status")))
    page.screenshot("hung-executor-kvm2")
    page = page_of("kvm1")
    page.has_status("hung executor", "^Not ready.*kvm2")
    page.screenshot("hung-executor-kvm1")
    send_signal("kvm2", "fence-virt-exec", "CONT")
    await_ready()


def maintenance():
    run("kvm2", "virsh", "destroy", "web2")
    ctl("kvm2", "maintenance")
    both_agree("maintenance", "kvm2 +maintenance", "maintenance --end", history="maintenance")
    page = page_of("kvm2")
    page.check("a host in maintenance shows no tables of its peers", lambda: not page.all("#status table"))
    run("kvm2", "sh", "-c", page.visible("#verdict code").text)
    run("kvm2", "virsh", "start", "web2")
    await_ready()


def markup():
    run("kvm1", "virsh", "create", "/run/markup.xml")
    run("kvm1", *fence_command(MARKUP), check=False)
    page = page_of("kvm1")
    page.shows("a denied request is marked, and its markup is text", "#records tr.fail", "denied", MARKUP)
    page.check("its row is red", lambda: page.colour("#records tr.fail", "background-color") == "rgba(250, 234, 232, 1)")
    page.shows("a fence is not marked", "#records tr:not(.fail)", "rebooted")


def default_allow():
    for host in HOSTS:
        run(host, "sh", "-ec", r"""cd /etc/fence-virt; mv groups.d/web.conf /run; printf '[Policy]\nDefault=allow\n' >>fence-virt.conf
                                   systemctl reload fence-virt-exec""")
    both_agree("Default=allow", f"^Ready.*\nGUEST .*{MARKUP}")
    for host in HOSTS:
        page = page_of(host)
        page.check("markup in a name makes no element", lambda: not page.all("img"))
        page.visible("#run-test").click()
        page.shows("the test needs no group", "#test", "Tested at", "0 failures")
    run("kvm1", "virsh", "destroy", MARKUP)
    for host in HOSTS:
        run(host, "sh", "-ec", """cd /etc/fence-virt; mv /run/web.conf groups.d; sed -i /^Default=allow/d fence-virt.conf
                                  systemctl reload fence-virt-exec""")
    await_ready()


def host_loss():
    # Each host loses the other, but the browser still reaches both.
    run("kvm2", "nft", """table inet loss {
        chain in { type filter hook input priority 0; iif lo accept; tcp dport 9090 accept; meta l4proto { tcp, udp } drop; }
        chain out { type filter hook output priority 0; oif lo accept; tcp sport 9090 accept; meta l4proto { tcp, udp } drop; }; }""")
    run("kvm1", "systemd-run", "-q", "--unit=cluster", "sh", "-c", 'until "$@"; do sleep 1; done', "sh", *fence_command("web2"))
    both_agree("host loss", "^Not ready.*This needs you.*Blocked: ", "^Not ready.*This needs you.*kvm1")
    page = page_of("kvm1")
    page.shows("the action and the fence that waits are at the top", "#verdict .alert.fail", "This needs you", "Blocked:", "Copy")
    headlines = set()
    for _ in range(4):
        page.await_refresh()
        headlines.add((page.text("#verdict h2"), "Blocked:" in page.text("#verdict")))
    page.difference = f", and has shown {headlines!r}"
    page.check("the headline does not flicker", lambda: len({(*words_of(text), blocked) for text, blocked in headlines}) == 1)
    page.has_history("host loss", r"unreachable\s+\(\d+\s+times.*kvm2")
    page.browser.set_window_size(500, 1000)
    page.check("a narrow window needs no horizontal scrolling",
               lambda: page.browser.execute_script("return innerWidth <= 500 && document.body.scrollWidth <= innerWidth"))
    page.screenshot("narrow")
    page.browser.set_window_size(1280, 1000)

    run("kvm2", "nft", "delete table inet loss")
    both_agree("after the loss", "^Ready: 2 of 2", history=r"rebooted.*unreachable\s+\(\d+\s+times")
    page = page_of("kvm1")
    page.check("the old attempts give no advice", lambda: "confirm-off" not in page.text("#records"))


def missing_program():
    run("kvm1", "rm", "/usr/sbin/fence-virtctl")
    page = page_of("kvm1")
    page.shows("an error replaces the last status", "#verdict", "unknown", "Install the package")
    page.check("and its tables", lambda: not any(table.is_displayed() for table in page.all("table")))


def picture():
    page = page_of("kvm1")
    page.has_status("two groups", "^Ready: 4 of 4.*fence_ipmilan")
    page.check("without a warning", lambda: not page.all(".problem"))
    page.has_history("two groups", "web1 .*rebooted.*denied.*db1 .*rebooted")
    page.screenshot("site")


def outage():
    page = page_of("kvm1")
    page.has_status("outage", "This needs you.*Blocked: .*web2.*power cords")
    page.shows("the history has the loss", "#records tr.fail", "host-state", "kvm2", "unresponsive")
    page.screenshot("outage")


def main():
    try:
        for part in PARTS:
            globals()[part]()
    finally:
        browser().quit()


main()
