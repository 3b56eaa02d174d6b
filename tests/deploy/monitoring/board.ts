// What Grafana would accept as deploy/grafana/baton.json, by its own types: tests/deploy/monitoring/run.sh puts the file behind
// `export const board: Board =` and lets tsc judge it. There unknown keys and wrong values are errors, whereas Grafana ignores
// them silently.
import type * as common from '@grafana/grafana-foundation-sdk/common';
import type * as dashboard from '@grafana/grafana-foundation-sdk/dashboard';
import type * as prometheus from '@grafana/grafana-foundation-sdk/prometheus';
import type * as stat from '@grafana/grafana-foundation-sdk/stat';
import type * as table from '@grafana/grafana-foundation-sdk/table';
import type * as timeseries from '@grafana/grafana-foundation-sdk/timeseries';

// As JSON has it: an enum of texts is its texts, and methods are left out.
type Plain<T> = T extends string
    ? `${T}`
    : T extends (infer Item)[]
      ? Plain<Item>[]
    : T extends object
      ? { [K in keyof T as T[K] extends (...args: never[]) => unknown ? never : K]: Plain<T[K]> }
      : T;

interface Defaults<Custom> extends Omit<dashboard.FieldConfig, 'custom'> {
    custom?: Custom;
}

interface Of<Type extends string, Options, Custom>
    extends Omit<dashboard.Panel, 'type' | 'options' | 'fieldConfig' | 'targets'> {
    type: Type;
    title: string;
    gridPos: dashboard.GridPos;
    options: Options;
    fieldConfig: { defaults: Defaults<Custom>; overrides: dashboard.FieldConfigSource['overrides'] };
    targets: prometheus.Dataquery[];
}

type AnyPanel =
    | Plain<Of<'stat', stat.Options, never>>
    | Plain<Of<'table', table.Options, Partial<table.FieldConfig>>>
    | Plain<Of<'timeseries', timeseries.Options, common.GraphFieldConfig>>;

export interface Board extends Omit<Plain<dashboard.Dashboard>, 'panels'> {
    uid: string;
    title: string;
    panels: AnyPanel[];
}
