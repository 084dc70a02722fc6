/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/http.h"
#include "basic/wait.h"

/* RHEL 9 has libcurl 7.76, which lacks the successor of CURLOPT_PROTOCOLS, and the name CURLOPT_QUICK_EXIT. */
#define CURL_DISABLE_DEPRECATION
#define OPTION_QUICK_EXIT ((CURLoption) (CURLOPTTYPE_LONG + 322))

#include <assert.h>
#include <curl/curl.h>
#include <stdio.h>
#include <sys/socket.h>

struct Http {
        CURLM *multi;
        CURL *easy;
        const char *ca_file;
        char *body;
        size_t size, size_max;
        bool too_large;
        char date[HTTP_HEADER_SIZE], location[HTTP_HEADER_SIZE], auth_token[HTTP_HEADER_SIZE];
        char error[CURL_ERROR_SIZE];
};

DEFINE_CLEANUP(struct curl_slist *, curl_slist_free_all)

Http *http_free(Http *h) {
        if (!h)
                return NULL;
        curl_easy_cleanup(h->easy);
        if (h->multi)
                (void) curl_multi_cleanup(h->multi);
        free(h->body);
        explicit_bzero(h->auth_token, sizeof(h->auth_token));
        free(h);
        return NULL;
}

int http_new(const char *ca_file, Http **ret) {
        _cleanup_(http_freep) Http *h = calloc(1, sizeof(*h));

        if (!h || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
                return -ENOMEM;
        h->ca_file = ca_file;
        h->multi = curl_multi_init();
        h->easy = curl_easy_init();
        h->body = malloc(HTTP_LIST_MAX + 1); /* only the pages that are used take memory */
        if (!h->multi || !h->easy || !h->body)
                return -ENOMEM;
        *ret = TAKE(h, NULL);
        return 0;
}

static size_t on_body(char *data, size_t one, size_t n, void *userdata) {
        Http *h = userdata;

        h->too_large = n > h->size_max - h->size;
        if (h->too_large)
                return 0;
        memcpy(h->body + h->size, data, n);
        h->size += n;
        return n;
}

/* Copies the value if the line is this header, and the value is printable ASCII. name: with its colon. */
static void take_header(const char *line, size_t n, const char *name, char ret[static HTTP_HEADER_SIZE]) {
        size_t start = strlen(name);

        if (n < start || strncasecmp(line, name, start) != 0)
                return;
        while (start < n && (line[start] == ' ' || line[start] == '\t'))
                start++;
        while (n > start && (uint8_t) line[n - 1] <= ' ')
                n--;
        for (size_t i = start; i < n; i++)
                if (line[i] < ' ' || line[i] > '~')
                        return;
        if (n - start < HTTP_HEADER_SIZE)
                *(char *) mempcpy(ret, line + start, n - start) = '\0';
}

static size_t on_header(char *data, size_t one, size_t n, void *userdata) {
        Http *h = userdata;

        take_header(data, n, "Date:", h->date);
        take_header(data, n, "Location:", h->location);
        take_header(data, n, "X-Auth-Token:", h->auth_token);
        return n;
}

static int reset_on_close(void *userdata, curl_socket_t fd, curlsocktype purpose) {
        const struct linger at_once = { .l_onoff = 1 };

        return setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once)) < 0 ? CURL_SOCKOPT_ERROR
                                                                                    : CURL_SOCKOPT_OK;
}

#define SET(option, value) (curl_easy_setopt(h->easy, option, value) == CURLE_OK)

static bool prepare_transfer(
        Http *h, const HttpCall *call, struct curl_slist *headers, struct curl_slist *address) {
        curl_easy_reset(h->easy);
        /* Do not wait for a hung DNS lookup. libcurl before 7.87 refuses this, and waits for the resolver's own timeout. */
        (void) SET(OPTION_QUICK_EXIT, 1L);
        return SET(CURLOPT_URL, call->url) && SET(CURLOPT_PROTOCOLS, (long) CURLPROTO_HTTPS) &&
               SET(CURLOPT_PROXY, "") && SET(CURLOPT_FOLLOWLOCATION, 0L) &&
               SET(CURLOPT_SSL_VERIFYPEER, call->skips_verification ? 0L : 1L) &&
               SET(CURLOPT_SSL_VERIFYHOST, call->skips_verification ? 0L : 2L) &&
               SET(CURLOPT_CONNECT_TO, address) &&
               SET(CURLOPT_CONNECTTIMEOUT_MS, (long) (call->connect_usec / USEC_PER_MSEC)) &&
               SET(CURLOPT_CUSTOMREQUEST, call->method) &&
               (!call->resets || SET(CURLOPT_SOCKOPTFUNCTION, reset_on_close)) &&
               /* A configured CA replaces the system's trust store. */
               (!h->ca_file || (SET(CURLOPT_CAINFO, h->ca_file) && SET(CURLOPT_CAPATH, NULL))) &&
               SET(CURLOPT_HTTPHEADER, headers) && SET(CURLOPT_ERRORBUFFER, h->error) &&
               SET(CURLOPT_WRITEFUNCTION, on_body) && SET(CURLOPT_WRITEDATA, h) &&
               SET(CURLOPT_HEADERFUNCTION, on_header) && SET(CURLOPT_HEADERDATA, h) &&
               SET(CURLOPT_NOSIGNAL, 1L) &&
               (!call->token || (SET(CURLOPT_HTTPAUTH, CURLAUTH_BEARER) &&
                                        SET(CURLOPT_XOAUTH2_BEARER, call->token))) &&
               (!call->user || (SET(CURLOPT_HTTPAUTH, CURLAUTH_BASIC) && SET(CURLOPT_USERNAME, call->user) &&
                                       SET(CURLOPT_PASSWORD, call->password))) &&
               /* On a reused connection, curl might resend the POST. */
               (!call->body || (SET(CURLOPT_POSTFIELDS, call->body) && SET(CURLOPT_FRESH_CONNECT, 1L)));
}

/* Runs the transfer to completion. Returns 0, -ECANCELED, -ETIME or -EIO. */
static int transfer(Http *h, const HttpCall *call) {
        struct curl_waitfd watch = { .fd = call->watch, .events = CURL_WAIT_POLLIN };

        for (int running = 1;;) {
                int left_msec = msec_until(call->deadline_usec);

                if (curl_multi_perform(h->multi, &running) != CURLM_OK)
                        return -EIO;
                if (!running)
                        return 0;
                if (left_msec == 0)
                        return -ETIME;
                if (curl_multi_poll(h->multi, &watch, call->watch >= 0, left_msec, NULL) != CURLM_OK)
                        return -EIO;
                if (watch.revents)
                        return -ECANCELED;
        }
}

static int errno_of(CURLcode code) {
        if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
                return -EKEYREJECTED;
        if (code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_CONNECT ||
                code == CURLE_SSL_CONNECT_ERROR || code == CURLE_OPERATION_TIMEDOUT /* only connect_usec */)
                return -EHOSTUNREACH;
        return -EIO;
}

static int finish_transfer(Http *h, HttpResponse *ret) {
        int left;
        const CURLMsg *m = curl_multi_info_read(h->multi, &left);
        CURLcode code = m ? m->data.result : CURLE_FAILED_INIT;
        HttpResponse response = { .date = curl_getdate(h->date, NULL),
                .body = h->body,
                .size = h->size,
                .location = h->location,
                .auth_token = h->auth_token };

        if (code != CURLE_OK && !h->error[0])
                COPY_STRING(h->error, curl_easy_strerror(code));
        if (h->too_large)
                (void) snprintf(h->error, sizeof(h->error), "response has more than %zu bytes", h->size_max);
        if (code != CURLE_OK)
                return errno_of(code);
        h->body[h->size] = '\0';
        (void) curl_easy_getinfo(h->easy, CURLINFO_RESPONSE_CODE, &response.status);
        *ret = response;
        return 0;
}

int http_call(Http *h, const HttpCall *call, HttpResponse *ret) {
        _cleanup_(curl_slist_free_allp) struct curl_slist *headers = NULL, *address = NULL;
        int r = -ENOMEM;

        assert(call->size_max <= HTTP_LIST_MAX);
        h->size = 0;
        h->size_max = call->size_max ? call->size_max : HTTP_BODY_MAX;
        h->too_large = false;
        h->error[0] = h->date[0] = h->location[0] = h->auth_token[0] = '\0';
        for (const char *const *s = call->headers; *s; s++) {
                struct curl_slist *l = curl_slist_append(headers, *s);

                if (!l)
                        return -ENOMEM;
                headers = l;
        }
        if (call->address) {
                char rule[128]; /* for any name and port */

                (void) snprintf(
                        rule, sizeof(rule), strchr(call->address, ':') ? "::[%s]:" : "::%s:", call->address);
                address = curl_slist_append(NULL, rule);
                if (!address)
                        return -ENOMEM;
        }
        if (prepare_transfer(h, call, headers, address) &&
                curl_multi_add_handle(h->multi, h->easy) == CURLM_OK) {
                r = transfer(h, call);
                if (r == 0)
                        r = finish_transfer(h, ret);
                (void) curl_multi_remove_handle(h->multi, h->easy);
        }
        if (r == -ETIME)
                COPY_STRING(h->error, "no response in time");
        return r == -ETIME ? -EIO : r;
}

const char *http_error(const Http *h) {
        return h->error[0] ? h->error : "out of memory, or libcurl lacks a feature";
}

bool http_was_too_large(const Http *h) {
        return h->too_large;
}

bool http_escape(const char *text, char *ret, size_t size) {
        char *escaped = curl_easy_escape(NULL, text, 0);

        if (!escaped)
                return false;
        size_t length = strlen(escaped);

        if (length < size)
                memcpy(ret, escaped, length + 1);
        explicit_bzero(escaped, length); /* it may be a password */
        curl_free(escaped);
        return length < size;
}
