/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds the members' images whose owner libvirt resets, and that are on a shared file system. The domains and pools are read from libvirt's files,
 * and only child processes touch an image that may have a server, since that may hang. */

#include "basic/child.h"
#include "basic/file-io.h"
#include "basic/xml.h"
#include "disks/path-walk.h"
#include "doctor/sources.h"
#include "qemu/domain-files.h"
#include "qemu/relabel.h"
#include "util/libvirt-file.h"
#include "util/waiting.h"

#include <libvirt/virterror.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#define STORAGE_TIMEOUT_USEC (IMAGE_TIMEOUT_SEC * USEC_PER_SEC)
#define LIBVIRT_TIMEOUT_USEC (10 * USEC_PER_SEC)

enum { IMAGES_AT_ONCE = 4096 };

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

/* NULL unless the source is a file, by its path or as a volume. */
static char *find_file(const xmlNode *source) {
        const char *file = xml_get(source, "file");
        PoolVolume volume;

        if (*file)
                return must(strdup(file));
        if (!libvirt_file_find_volume(source, &volume) || !volume.is_file)
                return NULL;
        return must(strdup(volume.path));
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
        const MemberFacts *member;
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

static bool has_image(const Images *images, const MemberFacts *member, const char *path) {
        for (size_t i = images->n; i > 0 && images->list[i - 1].member == member; i--)
                if (streq(images->list[i - 1].path, path))
                        return true;
        return false;
}

/* Saves a process for each such image. */
static bool is_local_file(const Mounts *mounts, const char *path) {
        ResolvedPath resolved;

        return path_resolve(HOST_ROOT, mounts, path, WALK_UNTIL_REMOTE, &resolved) >= 0 &&
               resolved.type == S_IFREG;
}

static void add_images(Images *images, const Mounts *mounts, const MemberFacts *member, bool of_definition) {
        _cleanup_(xmlFreeDocp) xmlDocPtr document = libvirt_file_parse(
                of_definition ? LIBVIRT_DEFINITION_DIR : LIBVIRT_STATUS_DIR, member->name);
        _cleanup_nodes_ xmlXPathObjectPtr sources = domain_restored_sources(document);
        const xmlNode *source;

        for (int i = 0; (source = xml_item(sources, i)); i++) {
                _cleanup_free_ char *path = find_file(source);

                if (!path || has_image(images, member, path) || is_local_file(mounts, path))
                        continue;
                images->list = must(array_grow(images->list, images->n, sizeof(*images->list)));
                images->list[images->n++] = (Image){ member, TAKE(path, NULL), of_definition,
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

/* The user and group of the domain's QEMU, as chown(1) takes them. NULL if they are unknown. */
static char *find_owner(const MemberFacts *member, const char *default_owner) {
        _cleanup_(xmlFreeDocp) xmlDocPtr document = libvirt_file_parse(
                member->domain.live.is_read ? LIBVIRT_STATUS_DIR : LIBVIRT_DEFINITION_DIR, member->name);
        xmlNodePtr label = xml_first(xmlDocGetRootElement(document),
                "(/domain|/domstatus/domain)/seclabel[@model='dac']/label", "");
        _cleanup_(xmlFreep) xmlChar *own = label ? xmlNodeGetContent(label) : NULL;
        const char *owner = own ? (const char *) own : default_owner;

        return *owner ? must(strdup(owner)) : NULL;
}

static bool may_start_elsewhere(const HostFacts *f) {
        const Settings *settings = f->configuration.settings;

        /* The other backends do not stop domains through this libvirt. */
        if (backend_kind_is_remote(f->executor.backend))
                return false;
        return f->executor.n_hosts > 1 || !settings || !settings->only_host;
}

static void keep_shared(Gathering *g, const Images *images, CostlyFacts *costly) {
        _cleanup_free_ Answer *answers = must(calloc(images->n, sizeof(*answers)));
        _cleanup_free_ bool *answered = must(calloc(images->n, sizeof(*answered)));
        bool has_asked_owner = false;
        Answer owner = {};

        examine_images(images, answers, answered);
        for (size_t i = 0; i < images->n; i++) {
                const Image *image = &images->list[i];

                if (answered[i] && !answers[i].text[0])
                        continue;
                SharedImage shared = { .member = (size_t) (image->member - g->facts.members),
                        .path = gathering_copy(g, image->path),
                        .is_defined = image->is_defined };
                if (answered[i]) {
                        if (!TAKE(has_asked_owner, true))
                                owner = find_default_owner();
                        shared.filesystem = gathering_copy(g, answers[i].text);
                        shared.owner = gathering_keep(g, find_owner(image->member, owner.text));
                        shared.script = image->script ? gathering_copy(g, image->script) : NULL;
                }
                APPEND(costly->images, costly->n_images, shared);
        }
}

void gather_images(Gathering *g, CostlyFacts *costly) {
        _cleanup_(images_done) Images images = {};
        _cleanup_(mounts_done) Mounts mounts = {};
        const HostFacts *f = &g->facts;

        if (!costly->libvirt || !may_start_elsewhere(f))
                return;
        if (!libvirt_restores_owners())
                return;
        (void) mounts_read("", &mounts);
        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];

                if (facts_find_member(f, member->uuid) != member)
                        continue;
                if (member->domain.stored.is_read)
                        add_images(&images, &mounts, member, true);
                if (member->domain.live.is_read)
                        add_images(&images, &mounts, member, false);
        }
        /* Each image takes a process. */
        for (size_t i = 0; i < images.n; i += IMAGES_AT_ONCE) {
                size_t n_left = images.n - i;

                keep_shared(g,
                        &(Images){ images.list + i, n_left < IMAGES_AT_ONCE ? n_left : IMAGES_AT_ONCE },
                        costly);
        }
        gathering_keep(g, costly->images);
}
