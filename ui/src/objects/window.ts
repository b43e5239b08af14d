/** The rendered part of a long list. Lengths are in pixels. */
export interface ListWindow {
  /** First drawn row. */
  readonly from: number;
  /** One after the last drawn row. */
  readonly to: number;
  /** The distance of the first rendered row from the top of the list. */
  readonly offset: number;
  /** The height of the whole list. */
  readonly height: number;
}

/** The measurements that determine which rows are rendered. */
export interface ListGeometry {
  readonly rows: number;
  readonly rowHeight: number;
  readonly scrollTop: number;
  readonly viewport: number;
  /** Rows drawn beyond each edge, so that a fast scroll shows no gap. */
  readonly overscan: number;
}

/**
 * Computes which rows of a list to render. All rows have the same height. The result covers at most the visible rows, plus
 * `overscan` rows on each side.
 */
export function listWindow({ rows, rowHeight, scrollTop, viewport, overscan }: ListGeometry): ListWindow {
  const height = rows * rowHeight;
  const top = Math.max(0, Math.min(scrollTop, Math.max(0, height - viewport)));
  const from = Math.max(0, Math.floor(top / rowHeight) - overscan);
  const to = Math.min(rows, Math.ceil((top + viewport) / rowHeight) + overscan);
  return { from, to, offset: from * rowHeight, height };
}

/** The scroll position that makes a row fully visible; the current position if it already is. */
export function scrollToRow(row: number, geometry: Omit<ListGeometry, "overscan" | "rows">): number {
  const { rowHeight, scrollTop, viewport } = geometry;
  const top = row * rowHeight;
  if (top < scrollTop) return top;
  if (top + rowHeight > scrollTop + viewport) return top + rowHeight - viewport;
  return scrollTop;
}

/** The row that a key moves the selection to; undefined if it is not a navigation key. */
export function rowAfterKey(
  key: string,
  at: number,
  list: { readonly rows: number; readonly page: number },
): number | undefined {
  const last = list.rows - 1;
  const to = (row: number): number => Math.max(0, Math.min(last, row));
  switch (key) {
    case "ArrowDown":
    case "j":
      return to(at + 1);
    case "ArrowUp":
    case "k":
      return to(at - 1);
    case "PageDown":
      return to(at + list.page);
    case "PageUp":
      return to(at - list.page);
    case "Home":
      return 0;
    case "End":
      return Math.max(0, last);
    default:
      return undefined;
  }
}
