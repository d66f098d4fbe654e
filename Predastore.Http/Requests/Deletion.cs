using Predastore.Http.Protocol;

namespace Predastore.Http.Requests;

/// <summary>What became of one key of a request that deletes many.</summary>
/// <param name="Key">The key.</param>
/// <param name="VersionId">The version that was deleted; null if none was named.</param>
/// <param name="Error">Null if it is deleted.</param>
internal sealed record Deletion(string Key, string? VersionId, S3Error? Error);
