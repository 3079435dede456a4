/** A fault that has been prepared, so that it begins without delay. */
export interface Fault {
  begin(): unknown;
  end(): unknown;
}
