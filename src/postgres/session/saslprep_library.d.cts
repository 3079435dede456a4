export interface CodePoints {
  get(codePoint: number): boolean;
}

/** The tables of RFC 3454 that SASLprep (RFC 4013) uses. */
export interface Tables {
  readonly unassigned_code_points: CodePoints;
  readonly commonly_mapped_to_nothing: CodePoints;
  readonly non_ASCII_space_characters: CodePoints;
  readonly prohibited_characters: CodePoints;
  readonly bidirectional_r_al: CodePoints;
  readonly bidirectional_l: CodePoints;
}

export function loadTables(): Tables;
