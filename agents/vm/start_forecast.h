/* start_forecast.h - predicts whether this host's CPU or firmware would keep a VM from starting. */
#ifndef CLUSTERD_AGENTS_START_FORECAST_H
#define CLUSTERD_AGENTS_START_FORECAST_H

#include "domain/domain.h"

/* Prints the results `unfit` and `unfit_cpu`, if they apply. libvirt's answers are cached until the host's
 * fingerprint (offers.h) changes. */
void start_forecast_print(const struct domain *d);

#endif
