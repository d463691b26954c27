/*
 * drill_guest.c - the program that runs in the canary VM: a boot sector for a PC with one IDE disk.
 *
 * It reads its struct canary_record and counts the boot. Then, 18 times a second, it increases the counter,
 * writes the record, flushes the disk's cache, and only then prints the counter to the serial port as its
 * acknowledgement. It drives the disk itself, because the BIOS has no call that flushes.
 *
 * The code is position-independent, and this program has it only as data, so it needs no linker script.
 */
#include "host/drill.h"

#if defined(__x86_64__)

#define TEXT_OF(number) #number
#define NUMBER(macro)   TEXT_OF(macro)

/* ebx = counter, esi = boots, edi = counter_at_boot. */
/* clang-format off */
__asm__(
    ".pushsection .rodata\n"
    ".globl canary_code_start, canary_code_end\n"
    ".hidden canary_code_start, canary_code_end\n"
    ".code16\n"
    "canary_code_start:\n"
    "    cli\n"
    "    xorw %ax, %ax\n"
    "    movw %ax, %ss\n"
    "    movw $0x7c00, %sp\n"
    "    movw $0x3f6, %dx\n"       /* no interrupts from the disk */
    "    movb $0x02, %al\n"
    "    outb %al, %dx\n"
    "    movb $0x20, %ah\n"        /* READ SECTORS */
    "    call .Lcommand\n"
    "    inl %dx, %eax\n"
    "    movl %eax, %ebx\n"
    "    movl %eax, %edi\n"
    "    inl %dx, %eax\n"
    "    leal 1(%eax), %esi\n"
    "    movw $126, %cx\n"
    "1:  inl %dx, %eax\n"
    "    loop 1b\n"

    ".Lwrite:\n"
    "    incl %ebx\n"
    "    movb $0x30, %ah\n"        /* WRITE SECTORS */
    "    call .Lcommand\n"
    "    movl %ebx, %eax\n"
    "    outl %eax, %dx\n"
    "    movl %esi, %eax\n"
    "    outl %eax, %dx\n"
    "    movl %edi, %eax\n"
    "    movw $126, %cx\n"
    "1:  outl %eax, %dx\n"
    "    xorl %eax, %eax\n"
    "    loop 1b\n"
    "    movb $0xe7, %ah\n"        /* FLUSH CACHE */
    "    call .Lcommand\n"

    "    movw $8, %cx\n"           /* the acknowledgement: eight hexadecimal digits */
    "1:  roll $4, %ebx\n"
    "    movb %bl, %ah\n"
    "    andb $0x0f, %ah\n"
    "    addb $0x30, %ah\n"
    "    cmpb $0x39, %ah\n"
    "    jbe 2f\n"
    "    addb $0x27, %ah\n"
    "2:  call .Lprint\n"
    "    loop 1b\n"
    "    movb $0x0a, %ah\n"
    "    call .Lprint\n"
    "    sti\n"                    /* sleep until the next timer interrupt */
    "    hlt\n"
    "    cli\n"
    "    jmp .Lwrite\n"

    ".Lprint:\n"                   /* prints ah */
    "    movw $0x3fd, %dx\n"
    "1:  inb %dx, %al\n"
    "    testb $0x20, %al\n"
    "    jz 1b\n"
    "    movw $0x3f8, %dx\n"
    "    movb %ah, %al\n"
    "    outb %al, %dx\n"
    "    ret\n"

    ".Lcommand:\n"                 /* runs command ah on the record's sector; dx is then the data port */
    "    call .Lready\n"
    "    movw $0x1f6, %dx\n"       /* first disk, LBA */
    "    movb $0xe0, %al\n"
    "    outb %al, %dx\n"
    "    movw $0x1f2, %dx\n"       /* one sector */
    "    movb $1, %al\n"
    "    outb %al, %dx\n"
    "    incw %dx\n"
    "    movb $" NUMBER(CANARY_RECORD_SECTOR) ", %al\n"
    "    outb %al, %dx\n"
    "    xorb %al, %al\n"
    "    incw %dx\n"
    "    outb %al, %dx\n"
    "    incw %dx\n"
    "    outb %al, %dx\n"
    "    movw $0x1f7, %dx\n"
    "    movb %ah, %al\n"
    "    outb %al, %dx\n"
    ".Lready:\n"                   /* waits until the disk is idle */
    "    movw $0x1f7, %dx\n"
    "1:  inb %dx, %al\n"
    "    testb $0x80, %al\n"
    "    jnz 1b\n"
    "    testb $0x21, %al\n"
    "    jnz .Lfailed\n"
    "    movw $0x1f0, %dx\n"
    "    ret\n"

    ".Lfailed:\n"                  /* after a disk error, nothing is acknowledged any more */
    "    hlt\n"
    "    jmp .Lfailed\n"
    "canary_code_end:\n"
    ".code64\n"
    ".popsection\n");
/* clang-format on */

extern const unsigned char canary_code_start[], canary_code_end[];

const unsigned char *canary_boot_code(size_t *size)
{
    *size = (uintptr_t)canary_code_end - (uintptr_t)canary_code_start;
    return canary_code_start;
}

#else

const unsigned char *canary_boot_code(size_t *size)
{
    *size = 0;
    return NULL;
}

#endif
