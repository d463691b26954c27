/*
 * mail.c - the alert program for email: passes one alert to the host's sendmail.
 *
 * The event arrives in environment variables (clusterd/shell/job/alerting.h). Their values may come from a
 * guest, an agent or a volume. To prevent header injection, control characters in headers become spaces,
 * and a subject that is not plain ASCII is encoded.
 *
 * The environment variable `sendmail` selects another sendmail-compatible program, such as msmtp.
 */
#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/process.h"

#define WORD_BYTES 42 /* input bytes per RFC 2047 encoded word, which must fit in 75 characters */

static char *getenv_or_empty(const char *name)
{
    static char nothing[1];
    char *value = getenv(name);

    return value != NULL ? value : nothing;
}

static char *find_sendmail(void)
{
    static char paths[][24] = {"/usr/sbin/sendmail", "/usr/lib/sendmail", "/usr/bin/sendmail"};

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (access(paths[i], X_OK) == 0) {
            return paths[i];
        }
    }
    return NULL;
}

/* Writes text as RFC 2047 encoded words. No word may split a UTF-8 character. */
static void write_rfc2047_encoded_text(FILE *f, const char *text)
{
    size_t left = strlen(text);

    while (left > 0) {
        size_t len = left < WORD_BYTES ? left : WORD_BYTES;
        g_autofree char *word = NULL;

        while (len < left && len > 1 && ((unsigned char)text[len] & 0xC0) == 0x80) {
            len--;
        }
        word = g_base64_encode((const unsigned char *)text, len);
        text += len;
        left -= len;
        (void)fprintf(f, "=?UTF-8?B?%s?=%s", word, left > 0 ? "\n " : "");
    }
}

/* Writes one header line, encoded if it is not plain ASCII. An email address is never encoded (RFC 2047,
 * section 5); it stays UTF-8 (RFC 6532). */
static void write_mail_header(FILE *f, const char *name, char *value, bool is_email_address)
{
    bool plain = strstr(value, "=?") == NULL && strlen(value) < 900;

    for (char *c = value; *c != '\0'; c++) {
        *c = (unsigned char)*c < ' ' || *c == 127 ? ' ' : *c;
        plain = plain && (unsigned char)*c < 127;
    }
    (void)fprintf(f, "%s: ", name);
    if (plain || is_email_address) {
        (void)fputs(value, f);
    } else {
        write_rfc2047_encoded_text(f, value);
    }
    (void)fputc('\n', f);
}

static void write_mail_body_field(FILE *f, const char *label, const char *value)
{
    if (value[0] != '\0') {
        (void)fprintf(f, "%-8s %s\n", label, value);
    }
}

static void write_mail_body_list(FILE *f, const char *lines)
{
    if (lines[0] != '\0') {
        (void)fprintf(f, "%s\n", lines);
    }
}

static void write_mail(FILE *f)
{
    char subject[1024], to[512];

    (void)snprintf(subject, sizeof subject, "[%s] %s", getenv_or_empty("CLUSTERD_CLUSTER"),
                   getenv_or_empty("CLUSTERD_TEXT"));
    (void)snprintf(to, sizeof to, "%s", getenv_or_empty("CLUSTERD_RECIPIENT"));
    write_mail_header(f, "To", to, true);
    write_mail_header(f, "Subject", subject, false);
    (void)fputs("Auto-Submitted: auto-generated\nMIME-Version: 1.0\nContent-Type: text/plain; charset=utf-8\n"
                "Content-Transfer-Encoding: 8bit\n\n",
                f);
    (void)fprintf(f, "%s\n\n", getenv_or_empty("CLUSTERD_TEXT"));
    write_mail_body_list(f, getenv_or_empty("CLUSTERD_EVENTS"));
    write_mail_body_list(f, getenv_or_empty("CLUSTERD_VM_EVENTS"));
    write_mail_body_field(f, "Reason:", getenv_or_empty("CLUSTERD_WHY"));
    write_mail_body_field(f, "Time:", getenv_or_empty("CLUSTERD_TIME"));
    write_mail_body_field(f, "Node:", getenv_or_empty("CLUSTERD_NODE"));
    write_mail_body_field(f, "VM:", getenv_or_empty("CLUSTERD_VM"));
    write_mail_body_field(f, "Volume:", getenv_or_empty("CLUSTERD_VOLUME"));
    if (strcmp(getenv_or_empty("CLUSTERD_MISSED"), "0") != 0) {
        (void)fprintf(f,
                      "\n%s earlier events were not reported because their alerts could not be sent. To list "
                      "them, run: clusterctl events\n",
                      getenv_or_empty("CLUSTERD_MISSED"));
    }
    if (getenv_or_empty("CLUSTERD_INDEX")[0] != '\0') {
        (void)fprintf(f, "\nThis is event %s, sent", getenv_or_empty("CLUSTERD_INDEX"));
    } else {
        (void)fputs("\nThis was sent", f);
    }
    (void)fprintf(f, " by alert '%s'. For the current state of the cluster, run: clusterctl status\n",
                  getenv_or_empty("CLUSTERD_ALERT"));
}

static int fail_with_errno(const char *message, const char *program)
{
    (void)fprintf(stderr, "%s '%s': %s\n", message, program, strerror(errno));
    return 1;
}

/* Runs sendmail and returns its exit status. Its standard input is the mail, an unnamed temporary file,
 * which unlike a pipe can be written before the reader starts. */
static int run_sendmail(char *program, FILE *mail)
{
    /* -i: a line with a single dot does not end the mail */
    const char *const argv[] = {program, "-i", "--", getenv_or_empty("CLUSTERD_RECIPIENT"), NULL};
    const struct process sendmail = {.argv = argv, .stdio = {fileno(mail), STDOUT_FILENO, STDERR_FILENO}};
    int status, rc;
    pid_t pid;

    if (fflush(mail) != 0 || fseek(mail, 0, SEEK_SET) != 0) {
        return fail_with_errno("cannot write the mail to a temporary file for", program);
    }
    rc = process_start(&sendmail, &pid);
    if (rc != 0) {
        errno = rc;
        return fail_with_errno("cannot run", program);
    }
    status = process_wait(pid);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1; /* sendmail printed the reason */
}

int main(void)
{
    char *program = getenv_or_empty("sendmail")[0] != '\0' ? getenv_or_empty("sendmail") : find_sendmail();
    FILE *mail;
    int rc;

    if (program == NULL) {
        (void)fputs("cannot send mail: sendmail is not installed on this host; install a mail server, or a "
                    "relay such as msmtp-mta\n",
                    stderr);
        return 1;
    }
    mail = tmpfile();
    if (mail == NULL) {
        return fail_with_errno("cannot write the mail to a temporary file for", program);
    }
    write_mail(mail);
    rc = run_sendmail(program, mail);
    (void)fclose(mail);
    return rc;
}
