namespace Predastore.Http.Admin.Rewind;

/// <summary>Requests a page of the incidents in a bucket.</summary>
/// <param name="Bucket">The existing bucket with this name, or else the one that was deleted last.</param>
/// <param name="Prefix">Selects the incidents that changed a key with this prefix. Each is still counted whole.</param>
/// <param name="Id">Instead of the prefix: selects one incident. Follow <c>next</c> to the end to count all of it.</param>
/// <param name="After"><see cref="IncidentList.Next"/> of the previous page.</param>
public sealed record IncidentsRequest(
    string? Bucket = null, string? BucketId = null, string? Prefix = null, string? Id = null, string? After = null);

/// <summary>A page of incidents, newest first.</summary>
/// <param name="Incidents">Those without <c>undo</c> are not fully counted, and the next page replaces them.</param>
/// <param name="Next">Null on the last page. A page may be empty and still have a next one.</param>
public sealed record IncidentList(
    string Bucket, string BucketId, IReadOnlyList<RewindIncident> Incidents, IReadOnlyList<string> Notes, string? Next);

/// <summary>A burst of changes of one kind by one principal.</summary>
/// <param name="Id">The kind and any change number of the burst, like <c>deleted-4711</c>.</param>
/// <param name="Summary">Like <c>user ci-deploy deleted 1,500 objects under photos/</c>.</param>
/// <param name="Kind">deleted, overwritten, updated or renamed.</param>
/// <param name="Address">Empty if it is unknown, or if there were several.</param>
/// <param name="Prefix">What all its keys begin with: their common folder, or the only key.</param>
/// <param name="Changes">A key counts once for each change.</param>
/// <param name="Evicted">Changes that cannot be undone, because their data was evicted.</param>
/// <param name="UndoneBy">A recent restore that undid the incident, and skipped no key.</param>
/// <param name="Warnings">To show before an undo.</param>
/// <param name="Undo">The request for <c>rewind/plan</c>. Null until the scan has reached the start of the incident.</param>
public sealed record RewindIncident(
    string Id, string Summary, string Kind, string Principal, string Address, string Prefix, DateTimeOffset Started,
    DateTimeOffset Ended, ulong FirstChange, ulong LastChange, long Changes, long Bytes, long Evicted, ulong? UndoneBy,
    IReadOnlyList<string> Warnings, RewindRestoreRequest? Undo);
