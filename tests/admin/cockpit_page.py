# SPDX-License-Identifier: LGPL-2.1-or-later
"""The browser's side of tests/admin/cockpit and cockpit-picture. Runs in the network namespace of kvm1.

    cockpit_page.py LAB SCREENSHOTS PART..."""

import os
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
MARKUP = "<img src>"


def lab(*words, check=True):
    subprocess.run([LAB, *words], check=check, stdout=sys.stderr)


def fence(domain, key="/etc/fence-virt/keys/default.key", check=True):
    lab("exec", "kvm1", "fence_virt", "-T", "127.0.0.1", "-k", key, "-t", "60" if check else "10", "-o", "reboot", "-n", domain, check=check)


def add(*words):
    for host in "kvm1", "kvm2":
        lab("exec", host, "fence-virtctl", "add", "--key=default", *words)


class Page:
    def __init__(self):
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in ("--headless", "--disable-gpu", "--disable-background-networking", "--disable-component-update", "--window-size=1280,1000"):
            options.add_argument(flag)
        if os.geteuid() == 0:
            options.add_argument("--no-sandbox")
        self.browser = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)

    def wait(self, condition):
        return WebDriverWait(self.browser, 90, ignored_exceptions=[StaleElementReferenceException]).until(lambda _: condition())

    def all(self, selector):
        return self.browser.find_elements(By.CSS_SELECTOR, selector)

    def text(self, selector):
        return "\n".join(element.text for element in self.all(selector))

    def log_in(self, user):
        self.browser.switch_to.default_content()
        self.browser.execute_cdp_cmd("Network.clearBrowserCookies", {})
        self.browser.get("http://localhost:9090/fence-virt")
        self.wait(lambda: any(field.is_displayed() for field in self.all("#login-user-input")))
        self.all("#login-user-input")[0].send_keys(user)
        self.all("#login-password-input")[0].send_keys("lab", Keys.ENTER)
        self.enter_frame()

    def enter_frame(self):
        self.browser.switch_to.frame(self.wait(lambda: self.all("iframe[name$='/fence-virt'][data-loaded]"))[0])

    def press(self, *keys):
        webdriver.ActionChains(self.browser).send_keys(*keys).perform()

    def check(self, name, condition):
        try:
            self.wait(condition)
            print(f"PASS {name}", flush=True)
        except TimeoutException:
            self.screenshot("failure")
            sys.exit(print(f"FAIL {name}: the page shows {self.text('main')!r}") or 1)

    def shows(self, name, selector, *words):
        self.check(name, lambda: all(word in self.text(selector) for word in words))

    def screenshot(self, name):
        size = self.browser.get_window_size()
        hidden = self.browser.execute_script("scrollTo(0, 0); return document.documentElement.scrollHeight - innerHeight")
        self.browser.set_window_size(size["width"], size["height"] + hidden)
        self.browser.save_screenshot(f"{SCREENSHOTS}/{name}.png")

    def set_style(self, style):
        self.browser.switch_to.default_content()
        self.all("#toggle-menu")[0].click()
        self.wait(lambda: self.all(f"#{style}"))[0].click()
        self.press(Keys.ESCAPE)
        self.enter_frame()

    def colour(self, selector, name):
        return self.all(selector)[0].value_of_css_property(name)


def empty_site(page):
    page.log_in("visitor")
    page.shows("an ordinary user is told what is missing", "#verdict", "Administrative access is required")
    page.check("and sees no data", lambda: not page.all("table"))
    page.screenshot("no-permission")
    page.log_in("root")
    page.shows("without groups, the page says how to add one", "#groups", "No groups", "fence-virtctl add")
    page.shows("the history is empty", "#history", "No fencing yet")
    page.screenshot("empty")
    page.browser.execute_script("window.neverReloaded = true")


def working_site(page):
    add("web", "web1=node1", "web2=node2")
    page.shows("the verdict turns green", "#verdict .alert.ok", "Ready")
    page.shows("both hosts are listed", "#hosts", "kvm1 (this host)", "kvm2")
    page.shows("each with what happens if it is lost", "#hosts tr:nth-child(2)", "kvm2", "needs a person")
    page.shows("which is a warning with its cure", "#verdict .problem", "the loss of kvm1 or kvm2 needs a person", "fence-virtctl host kvm1 power")
    page.shows("a member is shown with its node and host", "#groups tr:nth-child(2)", "web2", "node2", "kvm2", "Never")
    fence("web2")
    page.shows("a fence appears in the history", "#records", "web2", "rebooted")
    page.check("and at its member", lambda: "Never" not in page.text("#groups tr:nth-child(2)"))
    page.shows("the site is ready after the reboot", "#verdict .alert.ok", "Ready")
    page.screenshot("ready")

    page.all("h1")[0].click()
    page.press(Keys.TAB, Keys.ENTER)
    page.shows("the keyboard starts the test", "#groups .test", "The last test passed")
    page.check("which keeps the focus", lambda: page.browser.switch_to.active_element.get_attribute("id") == "test-web")
    page.check("no other button exists", lambda: len(page.all("button, a")) == 1)
    page.screenshot("test")
    page.press(Keys.TAB, "web1 rebooted")
    page.shows("the filter hides records", "#records", "No matching records")
    page.press(Keys.BACKSPACE * 13, "WEB2")
    page.shows("and finds them in any case", "#records", "rebooted")
    page.press(Keys.BACKSPACE * 4)


def unsuccessful_requests(page):
    page.check("a successful request is not highlighted", lambda: page.colour("#records tbody tr", "background-color") == "rgba(0, 0, 0, 0)")
    lab("exec", "kvm1", "sh", "-c", "umask 077; head -c 64 /dev/urandom >/run/wrong.key")
    lab("exec", "kvm1", "sh", "-c", r"printf '[Group]\nMembers=web1 gone\nSources=key:default\n' >/etc/fence-virt/groups.d/old.conf")
    lab("exec", "kvm1", "systemctl", "reload", "fence-virt-exec.service")
    for result, request in ("denied", [MARKUP]), ("refused", ["web1", "/run/wrong.key"]), ("not-found", ["gone"]):
        fence(*request, check=False)
        page.shows(f"a request that ends as {result} is marked", "#records tr.fail .label", result)
    page.check("by a red row", lambda: page.colour("#records tr.fail", "background-color") == "rgba(250, 234, 232, 1)")
    page.check("the columns of the groups align", lambda: len(page.all("#groups table")) == 2 and
               len({tuple(cell.rect["x"] for cell in table.find_elements(By.TAG_NAME, "th")) for table in page.all("#groups table")}) == 1)
    page.screenshot("unsuccessful")
    rows = page.browser.execute_script("""
        const record = (time, action, result) => ({ time, action, result, host: "kvm2", target: "web2" });
        const value = { records: [record(4, "off", "cancelled"), record(1, "off", "new-result")],
                        host_power: [record(3, "host-on", "failed"), record(2, "host-off", "off")] };
        return import("./views.js").then(views => [...views.historyViews({ value }, "")[0].tBodies[0].rows]
            .map(row => `${row.cells[2].textContent} ${row.cells[3].textContent} ${row.className}`));""")
    page.check("power commands are listed by time, and an unknown result is a failure",
               lambda: rows == ["off web2 warn", "host-on kvm2 fail", "host-off kvm2 ok", "off web2 fail"])
    lab("exec", "kvm1", "sh", "-c", "rm /etc/fence-virt/groups.d/old.conf && systemctl reload fence-virt-exec.service")
    page.shows("without the group of the missing domain, the host is ready again", "#verdict .alert.ok", "Ready")


def broken_site(page):
    add("--no-channel", "odd", MARKUP)
    fence(MARKUP)
    page.shows("markup in a member's name is text", "#groups", MARKUP)
    page.shows("also in the history", "#records", MARKUP)
    page.check("and makes no element", lambda: not page.all("img"))

    lab("cut", "kvm2")
    page.shows("a cut peer turns the verdict to a failure, with its cure", "#verdict .alert.fail .cure", "fence-virtctl host kvm2 confirm-off")
    page.shows("and the members as its effect", "#verdict .effect", "these members depend on")
    page.check("in red", lambda: page.colour("#verdict .alert", "border-top-color") == "rgba(201, 25, 11, 1)")
    page.check("and the passed test is no longer shown", lambda: not page.text("#groups .test").strip())
    page.screenshot("cut")
    page.set_style("dark")
    page.check("the page follows the dark style", lambda: page.colour("body", "background-color") == "rgba(15, 18, 20, 1)")
    page.screenshot("dark")
    page.browser.set_window_size(500, 1000)
    page.check("a narrow window needs no horizontal scrolling",
               lambda: page.browser.execute_script("return innerWidth <= 500 && document.body.scrollWidth <= innerWidth"))
    page.screenshot("narrow")

    lab("exec", "kvm1", "rm", "/usr/sbin/fence-virtctl")
    page.shows("an error replaces the last status", "#verdict", "unknown", "Install the package")
    page.check("and its tables", lambda: not page.all("table"))
    page.screenshot("error")
    page.check("all without a reload", lambda: page.browser.execute_script("return window.neverReloaded"))


def picture(page):
    page.log_in("root")
    page.shows("the site is ready", "#verdict .alert.ok", "Ready")
    page.check("without a warning", lambda: not page.all("#verdict .problem"))
    page.shows("the hosts have power devices", "#hosts", "fence_ipmilan", "powered off automatically")
    page.shows("the requesters are guests", "#records", "web1", "db1", "rebooted", "denied")
    page.screenshot("site")


def outage(page):
    page.log_in("root")
    page.shows("the verdict names the fence that waits", "#verdict .alert.fail", "A cluster is waiting", "has been waiting since",
               "to fence web2", "an answer from kvm2")
    page.shows("and the risk of a confirmation", "#verdict", "destroys their data")
    page.shows("the history has the loss", "#records", "host-state", "kvm2", "unresponsive")
    page.screenshot("outage")


def main():
    page = Page()
    try:
        for part in PARTS:
            globals()[part](page)
    finally:
        page.browser.quit()


main()
