/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A process whose main thread exits while another thread runs until standard input is closed. */

#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <unistd.h>

static void *go_on(void *userdata) {
        char c, path[64];
        FILE *f;

        /* qemu-user emulates /proc/self/stat */
        (void) snprintf(path, sizeof(path), "/proc/self/task/%d/stat", getpid());
        /* report only once the kernel shows that the main thread has exited */
        for (;;) {
                char state = 0;

                f = fopen(path, "re");
                if (!f || fscanf(f, "%*d (%*[^)]) %c", &state) != 1)
                        _exit(1);
                (void) fclose(f);
                if (state == 'Z')
                        break;
        }
        if (write(STDOUT_FILENO, "x", 1) != 1)
                _exit(1);
        while (read(STDIN_FILENO, &c, 1) > 0)
                ;
        _exit(0);
}

int main(void) {
        pthread_t t;

        if (pthread_create(&t, NULL, go_on, NULL) != 0)
                return 1;
        pthread_exit(NULL);
}
