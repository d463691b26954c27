pkgdata_DATA = xml/configuration.rng xml/status.rng xml/output/clusterctl.schema.json
EXTRA_DIST += xml/configuration.rng xml/status.rng xml/report.xsl xml/examples/small.xml xml/output cli/cockpit/output.d.ts
