using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin.Exposure;

/// <summary>What the repair needs to know about MinIO.</summary>
public interface IMinioOrigins
{
    /// <summary>Asks a remote whether it is a MinIO; null if its response does not say.</summary>
    Task<bool?> IsMinioAsync(RemoteRow remote, CancellationToken cancel);

    /// <summary>The repair of a policy that version 0.3.0 left too wide; null if it needs none.</summary>
    /// <param name="bucket">Null for the policy of an identity.</param>
    NarrowedPolicy? Narrow(string? bucket, string stored);
}

/// <param name="Text">Empty if a bucket policy is to be deleted.</param>
/// <param name="Reason">What is wrong with the stored text.</param>
/// <param name="IsCertain">False if somebody could have written the same text on purpose.</param>
public sealed record NarrowedPolicy(string Text, string Reason, bool IsCertain);
