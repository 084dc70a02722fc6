/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds the shared images that libvirt gives to root when a domain stops. A fence can succeed before that clean-up, which then hits the
 * instance that was started on another host meanwhile. Extended attributes do not prevent it: libvirt counts the users of an image there,
 * but discards a count that is not stamped with the boot time of its own host.
 *
 * The domains and pools are read from libvirt's files, and only child processes touch an image, since its server may hang. */

#include "basic/child.h"
#include "basic/file-io.h"
#include "basic/xml.h"
#include "disks/pool.h"
#include "doctor/doctor.h"
#include "qemu/domain-files.h"
#include "util/host-settings.h"
#include "util/libvirt-file.h"
#include "util/waiting.h"

#include <libvirt/virterror.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#define STORAGE_TIMEOUT_USEC (3 * USEC_PER_SEC)
#define LIBVIRT_TIMEOUT_USEC (10 * USEC_PER_SEC)

#define QEMU_CONF LIBVIRT_CONFDIR "/qemu.conf"

enum { IMAGES_AT_ONCE = 4096, QEMU_CONF_MAX = 1024 * 1024 };

/* By the f_type of statfs(2). */
static const struct {
        uint32_t magic;
        const char *name;
} shared_filesystems[] = {
        { 0x01021997, "9p" },
        { 0x19830326, "BeeGFS" },
        { 0x00c36400, "CephFS" },
        { 0x65735546, "a FUSE file system" },
        { 0x01161970, "GFS2" },
        { 0x47504653, "GPFS" },
        { 0x0bd00bd0, "Lustre" },
        { 0x00006969, "NFS" },
        { 0x7461636f, "OCFS2" },
        { 0xfe534d42, "SMB" },
        { 0xff534d42, "SMB" },
};

/* libvirt's files */

bool qemu_conf_has_dynamic_ownership(const char *text) {
        char value = '1';

        for (const char *line = text; line && *line; line = strchr(line + 1, '\n'))
                (void) sscanf(line, " dynamic_ownership = %c", &value);
        return value != '0';
}

static xmlDocPtr read_pool(const char *directory, const char *name, const void *userdata) {
        return libvirt_file_parse(directory, name);
}

/* NULL unless the source is a file, by its path or as a volume. */
static char *find_file(const xmlNode *source) {
        const char *file = xml_get(source, "file");
        PoolVolume volume;

        if (*file)
                return must(strdup(file));
        if (!pool_find_volume(source, read_pool, NULL, &volume) || !volume.is_file)
                return NULL;
        return must(strdup(volume.path));
}

xmlXPathObjectPtr domain_restored_sources(xmlDocPtr domain) {
        return xml_select(xmlDocGetRootElement(domain),
                "(/domain|/domstatus/domain)[not(seclabel[@model='dac' and (@type='none' or @relabel='no')])]"
                "/devices/disk[(@type='file' or @type='volume') and not(readonly or shareable or transient)]"
                "/source[(@file or @volume) and not(@fdgroup or seclabel[@model='dac' and @relabel='no'])]",
                "");
}

char *source_sed_script(const xmlNode *source) {
        static const char *const attributes[] = { "file", "pool", "volume" };
        _cleanup_free_ char *pattern = NULL;

        if (xmlFirstElementChild((xmlNodePtr) source))
                return NULL;
        for (size_t i = 0; i < ELEMENTSOF(attributes); i++) {
                const char *value = xml_get(source, attributes[i]);

                if (!*value)
                        continue;
                /* XML or sed would escape these. */
                if (strpbrk(value, "&<>'\"\\#*[]^$\t\n\r"))
                        return NULL;
                text_append(&pattern, " ", attributes[i]);
                text_append(&pattern, "", "=\\x27");
                for (const char *p = value; *p; p++)
                        text_append(&pattern, "", *p == '.' ? "\\." : (const char[]){ *p, 0 });
                text_append(&pattern, "", "\\x27");
        }
        return text_format(
                "\\#<source %s#s#/>#><seclabel model=\"dac\" relabel=\"no\"/></source>#", pattern);
}

typedef struct Image {
        const ProbedDomain *domain;
        char *path;
        bool is_defined; /* the persistent definition lacks the label, and not only the instance */
        char *script; /* that adds it there, or NULL */
} Image;

typedef struct Images {
        Image *list;
        size_t n;
} Images;

static void images_done(Images *images) {
        for (size_t i = 0; i < images->n; i++) {
                free(images->list[i].path);
                free(images->list[i].script);
        }
        free(images->list);
}

static bool has_image(const Images *images, const ProbedDomain *domain, const char *path) {
        for (size_t i = images->n; i > 0 && images->list[i - 1].domain == domain; i--)
                if (streq(images->list[i - 1].path, path))
                        return true;
        return false;
}

static void add_images(Images *images, const ProbedDomain *domain, bool of_definition) {
        _cleanup_(xmlFreeDocp) xmlDocPtr document = libvirt_file_parse(
                of_definition ? LIBVIRT_DEFINITION_DIR : LIBVIRT_STATUS_DIR, domain->name);
        _cleanup_nodes_ xmlXPathObjectPtr sources = domain_restored_sources(document);
        const xmlNode *source;

        for (int i = 0; (source = xml_item(sources, i)); i++) {
                _cleanup_free_ char *path = find_file(source);

                if (!path || has_image(images, domain, path))
                        continue;
                images->list = must(array_grow(images->list, images->n, sizeof(*images->list)));
                images->list[images->n++] = (Image){ domain, TAKE(path, NULL), of_definition,
                        of_definition ? source_sed_script(source) : NULL };
        }
}

/* Questions that may block */

typedef struct Answer {
        char text[64];
} Answer;

/* Answers with the file system if it is shared, and if libvirt can lock QEMU out of the image. It cannot if the server squashes root. */
static void examine_image(const void *userdata, size_t index, void *result) {
        const char *path = ((const Images *) userdata)->list[index].path;
        Answer *answer = result;
        struct statfs fs;
        struct stat st;

        if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) || st.st_mode & S_IWOTH || access(path, W_OK) < 0 ||
                statfs(path, &fs) < 0)
                return;
        for (size_t i = 0; i < ELEMENTSOF(shared_filesystems); i++)
                if (shared_filesystems[i].magic == (uint32_t) fs.f_type)
                        COPY_STRING(answer->text, shared_filesystems[i].name);
}

/* All at once, so that one dead server hides nothing else. */
static void examine_images(const Images *images, Answer *answers, bool *answered) {
        const ChildCall call = { examine_image, images, sizeof(*answers),
                now_monotonic() + STORAGE_TIMEOUT_USEC, .is_silent = true };
        WAITING_FOR(STORAGE_TIMEOUT_USEC, "the images of the domains");

        (void) child_call_each(&call, images->n, answers, answered);
}

static void ignore_error(void *userdata, virErrorPtr error) {}

/* Answers with QEMU's user and group, as "+107:+107". */
static void read_default_owner(const void *userdata, size_t index, void *result) {
        Answer *answer = result;

        virSetErrorFunc(NULL, ignore_error);
        virConnectPtr connection = virConnectOpenReadOnly("qemu:///system");
        _cleanup_free_ char *xml = connection ? virConnectGetCapabilities(connection) : NULL;
        xmlNodePtr label = xml_first(xmlDocGetRootElement(xml ? xml_parse(xml, strlen(xml)) : NULL),
                "/capabilities/host/secmodel[model='dac']/baselabel", "");
        const xmlChar *owner = label ? xmlNodeGetContent(label) : NULL;

        if (owner)
                COPY_STRING(answer->text, (const char *) owner);
}

/* The text is empty if libvirt does not answer. */
static Answer find_default_owner(void) {
        const ChildCall call = { read_default_owner, NULL, sizeof(Answer),
                now_monotonic() + LIBVIRT_TIMEOUT_USEC, .is_silent = true };
        Answer answer = {};
        WAITING_FOR(LIBVIRT_TIMEOUT_USEC, "the images of the domains");

        (void) child_call(&call, &answer);
        return answer;
}

/* The check */

/* The user and group of the domain's QEMU, as chown(1) takes them. NULL if they are unknown. */
static char *find_owner(const ProbedDomain *domain, const char *default_owner) {
        _cleanup_(xmlFreeDocp) xmlDocPtr document = libvirt_file_parse(
                domain->running ? LIBVIRT_STATUS_DIR : LIBVIRT_DEFINITION_DIR, domain->name);
        xmlNodePtr label = xml_first(xmlDocGetRootElement(document),
                "(/domain|/domstatus/domain)/seclabel[@model='dac']/label", "");
        _cleanup_(xmlFreep) xmlChar *own = label ? xmlNodeGetContent(label) : NULL;
        const char *owner = own ? (const char *) own : default_owner;

        return *owner ? must(strdup(owner)) : NULL;
}

static void report_image(Doctor *d, const Image *image, const char *filesystem, const char *default_owner) {
        const ProbedDomain *domain = image->domain;
        _cleanup_free_ char *owner = find_owner(domain, default_owner);

        if (owner && (starts_with(owner, "+0:") || starts_with(owner, "0:") || starts_with(owner, "root:")))
                return;
        /* An instance without the label would undo the chown when it stops, and the next start would fail. */
        bool runs = domain->running || streq(doctor_find_member(d, domain->uuid)->state, "on");
        const char *key = !image->is_defined && domain->persistent ? "image-ownership/instance"
                          : !runs && owner && image->script        ? "image-ownership/stopped"
                                                                   : "image-ownership";
        problem_add(&d->checks, key, domain->name, "path", image->path, "filesystem", filesystem, "owner",
                owner ?: "USER:GROUP", "uuid", domain->uuid, "script", image->script);
}

static bool may_start_elsewhere(const Doctor *d) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        _cleanup_free_ char *error = NULL;

        /* The other backends do not stop domains through this libvirt. */
        if (streq(d->health.backend, "delegate") || health_backend_is_engine(&d->health))
                return false;
        return d->health.n_hosts > 1 || host_settings_load(&settings, &error) < 0 || !settings->only_host;
}

static void check_images(Doctor *d, const Images *images) {
        _cleanup_free_ Answer *answers = must(calloc(images->n, sizeof(*answers)));
        _cleanup_free_ bool *answered = must(calloc(images->n, sizeof(*answered)));
        bool has_asked_owner = false;
        Answer owner = {};

        examine_images(images, answers, answered);
        for (size_t i = 0; i < images->n; i++) {
                const Image *image = &images->list[i];

                if (!answered[i])
                        problem_add(&d->checks, "image-unresponsive", image->domain->name, "path",
                                image->path, "seconds", DECIMAL(STORAGE_TIMEOUT_USEC / USEC_PER_SEC));
                else if (answers[i].text[0]) {
                        if (!TAKE(has_asked_owner, true))
                                owner = find_default_owner();
                        report_image(d, image, answers[i].text, owner.text);
                }
        }
}

void doctor_check_images(Doctor *d) {
        _cleanup_(images_done) Images images = {};
        _cleanup_free_ char *conf = NULL;

        if (!d->domains || !may_start_elsewhere(d) ||
                (read_file_alloc(AT_FDCWD, QEMU_CONF, QEMU_CONF_MAX, &conf) >= 0 &&
                        !qemu_conf_has_dynamic_ownership(conf)))
                return;
        for (const ProbedDomain *domain = d->domains->list; domain < d->domains->list + d->domains->n;
                domain++) {
                if (domain->persistent)
                        add_images(&images, domain, true);
                if (domain->running)
                        add_images(&images, domain, false);
        }
        /* Each image takes a process. */
        for (size_t i = 0; i < images.n; i += IMAGES_AT_ONCE) {
                size_t n_left = images.n - i;

                check_images(
                        d, &(Images){ images.list + i, n_left < IMAGES_AT_ONCE ? n_left : IMAGES_AT_ONCE });
        }
}
