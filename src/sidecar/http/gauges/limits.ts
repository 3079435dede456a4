/** Gauges of what can run out or expire. */
import type { CertificateValidity, Readings } from "../../../core/status/readings.js";
import { type Sample, seconds } from "./sample.js";

export interface GaugeReadings extends Readings {
  /** The certificate in `http.cert`. */
  readonly https?: Omit<CertificateValidity, "certificate"> | undefined;
}

export function limitSamples({
  ids = [],
  horizons = [],
  capacities = [],
  certificates = [],
  https,
}: GaugeReadings): Sample[] {
  const inUse = [...certificates, ...(https === undefined ? [] : [{ ...https, certificate: "https" }])];
  return [
    ...ids.map(
      ({ kind, left }): Sample => [
        "quorate_wraparound_ids_left",
        "Number of IDs left until PostgreSQL refuses writes, by kind: transaction, multixact, multixact_member (leader only)",
        left,
        { kind },
      ],
    ),
    ...horizons.map(
      ({ holder, age }): Sample => [
        "quorate_vacuum_horizon_age",
        "Age in transactions of the oldest ID that holds VACUUM back, by holder: session, prepared, slot (leader only)",
        age,
        { holder },
      ],
    ),
    ...capacities.flatMap(({ parameter, used, limit }): Sample[] => [
      [
        "quorate_capacity_used",
        "Number of connections, prepared transactions, WAL senders or replication slots in use; the last two include " +
          "those that this node would need as leader",
        used,
        { parameter },
      ],
      ["quorate_capacity_limit", "Value of the parameter, excluding reserved connections", limit, { parameter }],
    ]),
    ...inUse.flatMap(({ certificate, notAfterMs, lifetimeMs }): Sample[] => [
      [
        "quorate_certificate_expiry_timestamp_seconds",
        "Expiry of a TLS certificate in use (node, ca, postgres, https) in seconds since the Unix epoch",
        seconds(notAfterMs),
        { certificate },
      ],
      [
        "quorate_certificate_lifetime_seconds",
        "Length of the certificate's validity period in seconds",
        seconds(lifetimeMs),
        { certificate },
      ],
    ]),
  ];
}
