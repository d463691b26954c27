/* warm_import.h - where the record of a warm import (agents/import/warm.h) is stored. */
#ifndef CLUSTERD_COMMON_WARM_IMPORT_H
#define CLUSTERD_COMMON_WARM_IMPORT_H

/* Formats for the volume's path, and the VM's name. */
#define WARM_IMPORT_DIRECTORY "%s/.clusterd/imports"
#define WARM_IMPORT_RECORD    WARM_IMPORT_DIRECTORY "/%s.json"

#endif
