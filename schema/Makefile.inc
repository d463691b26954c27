dist_pkgdata_DATA = schema/clusterctl.schema.json
EXTRA_DIST += schema/README.md schema/generate schema/relax_ng.py schema/source.py schema/typescript.py \
	schema/backups.schema schema/common.schema schema/events.schema schema/explain.schema schema/maintenance.schema \
	schema/nodes.schema schema/operations.schema schema/replicas.schema schema/setup.schema schema/status.schema \
	schema/storage.schema schema/vms.schema cli/cockpit/output.d.ts
