/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/link/own-uuid.h"

#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/text-file.h"
#include "ipc/power-protocol.h"
#include "state/files.h"

#include <ctype.h>
#include <fcntl.h>
#include <inttypes.h>

#define OVERRIDE_PATH      CONFDIR "/system-uuid"
#define HARDWARE_NAME      "hardware"
#define HARDWARE_PATH      STATE_DIR "/" HARDWARE_NAME
#define SMBIOS_PATH        "/sys/class/dmi/id/product_uuid"
#define COPY_NAME          "system-uuid"
#define FIRMWARE_COPY_NAME "firmware-uuid"
#define CONSEQUENCE        "The other hosts cannot verify this host's power devices."

/* -EBADMSG: the file holds anything but one usable UUID. */
static int read_uuid(const char *path, char ret[static SYSTEM_UUID_SIZE]) {
        char text[2 * SYSTEM_UUID_SIZE];
        ssize_t n = read_file_string(AT_FDCWD, path, 0, text, sizeof(text));

        if (n < 0)
                return (int) n;
        while (n > 0 && isspace((unsigned char) text[n - 1]))
                text[--n] = '\0';
        if (n != SYSTEM_UUID_SIZE - 1 || !system_uuid_is_usable(text))
                return -EBADMSG;
        for (size_t i = 0; i < SYSTEM_UUID_SIZE; i++)
                ret[i] = (char) tolower((unsigned char) text[i]);
        return 0;
}

/* Whatever tells machines apart even if their firmware has no UUID. The result is stored, so the list must not change. */
static uint64_t identify_hardware(void) {
        static const char *const paths[] = { SMBIOS_PATH, "/sys/class/dmi/id/board_serial",
                "/sys/class/dmi/id/product_serial", "/sys/firmware/devicetree/base/system-id",
                "/sys/firmware/devicetree/base/serial-number" };
        uint64_t hash = HASH64_INIT;

        for (size_t i = 0; i < ELEMENTSOF(paths); i++) {
                _cleanup_(fclosep) FILE *f = fopen(paths[i], "re");
                char line[256];

                hash = hash64_add(hash64_add(hash, f && fgets(line, sizeof(line), f) ? line : ""), "=");
        }
        return hash;
}

/* The disks, or an image of them, can move to another machine. So the hardware is noted when an override is first used. */
static bool was_written_here(const char *uuid) {
        _cleanup_free_ char *noted = NULL;
        char line[SYSTEM_UUID_SIZE + 32];

        (void) snprintf(line, sizeof(line), "%s %016" PRIx64 "\n", uuid, identify_hardware());
        if (state_read(DIR_EXEC_STATE, HARDWARE_NAME, &noted) >= 0 && starts_with(noted, uuid))
                return streq(noted, line);
        int r = state_write(DIR_EXEC_STATE, HARDWARE_NAME, line, 0);
        if (r < 0)
                log_warning_errno(r, "Failed to write " HARDWARE_PATH ": %m");
        return true;
}

static int write_copy(const char *name, const char *uuid) {
        int r = state_write(DIR_PREPARED, name, uuid, 0);

        return r < 0 ? log_error_errno(r, "Failed to write " PREPARED_DIR "/%s: %m", name) : 0;
}

static void read_copy(const char *name, char ret[static SYSTEM_UUID_SIZE]) {
        _cleanup_free_ char *text = state_text(DIR_PREPARED, name);

        if (text && strlen(text) == SYSTEM_UUID_SIZE - 1 && system_uuid_is_usable(text))
                memcpy(ret, text, SYSTEM_UUID_SIZE);
}

int own_uuid_copy(void) {
        char override[SYSTEM_UUID_SIZE] = "", firmware[SYSTEM_UUID_SIZE] = "";
        int r = read_uuid(OVERRIDE_PATH, override);
        const char *uuid = "";

        (void) read_uuid(SMBIOS_PATH, firmware);
        if (r == -ENOENT)
                uuid = firmware;
        else if (r < 0)
                log_warning("Ignoring " OVERRIDE_PATH ": %s. " CONSEQUENCE,
                        r == -EBADMSG
                                ? "it must contain one UUID that is unique to this machine, and nothing else"
                                : strerror(-r));
        else if (was_written_here(override) || system_uuid_matches(override, firmware))
                uuid = override;
        else
                log_warning(
                        "Ignoring " OVERRIDE_PATH ": it was written on other hardware. " CONSEQUENCE
                        " Write the UUID of this machine's BMC to it. If it has that, remove " HARDWARE_PATH
                        ". Then reload " EXECUTOR_UNIT ". " SYSTEM_UUID_WARNING ".");
        r = write_copy(FIRMWARE_COPY_NAME, firmware);
        return r < 0 ? r : write_copy(COPY_NAME, uuid);
}

OwnUuid own_uuid_load(void) {
        char firmware[SYSTEM_UUID_SIZE] = "";
        OwnUuid own = {};

        read_copy(COPY_NAME, own.uuid);
        read_copy(FIRMWARE_COPY_NAME, firmware);
        own.is_from_firmware = system_uuid_matches(own.uuid, firmware);
        return own;
}
