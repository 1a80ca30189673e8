// The arguments that commands on positions share, as COMMAND DOCS describes them.

/** Of commands that are older than `ANY`. */
export const countBeforeAny = "count-block=[COUNT count:int [ANY]@6.2.0]";

/** GEOSEARCH's centre and shape. */
export const area = `from=[FROMMEMBER member | FROMLONLAT <longitude:double latitude:double>]
    by=<circle=<BYRADIUS radius:double unit=<M | KM | FT | MI>> |
    box=<BYBOX width:double height:double unit=<M | KM | FT | MI>> |
    polygon=<BYPOLYGON num-vertices:int vertices=<longitude:double latitude:double>...>@9.0.0>`;
