namespace Predastore.Actors.Nodes;

/// <summary>The folders of a <c>[[storage]]</c> entry. The folder may hold the disk of another entry of the same node.</summary>
/// <param name="Id">The storage id of the entry.</param>
/// <param name="Folder">Its <c>path</c>.</param>
/// <param name="IndexFolder">Its <c>index_path</c>, or null.</param>
public sealed record DiskPath(uint Id, string Folder, string? IndexFolder = null);

/// <summary>A disk is not there. The node looks for it again soon, because a look costs little.</summary>
internal sealed class DiskAbsentException(string message) : IOException(message);
