using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests.Rights;

/// <summary>Who may have objects copied to another store. Nobody asks again when they are sent.</summary>
internal static class ReplicationRights
{
    private const string Replicate = "s3:GetObjectVersionForReplication";

    // A policy that allows s3:* and denies these must keep the objects in, although it does not name replication.
    private static readonly string[] Reads = ["s3:GetObject", "s3:GetObjectVersion"];

    /// <summary>Denies unless the caller may copy out every key that begins with the prefix.</summary>
    /// <exception cref="S3Exception">AccessDenied.</exception>
    public static void RequirePrefix(S3Request request, BucketRow bucket, string prefix)
    {
        var on = new Subject(bucket, prefix) { IsPrefix = true };
        string keys = prefix.Length > 0 ? $"the prefix {prefix}" : "the whole bucket";
        if (!Access.Allows(request, on, Replicate))
            throw S3Error.AccessDenied.Because($"Access Denied: a rule for {keys} needs {Replicate} on every key in it.");

        // Asking once more writes the statement to the log.
        if (Array.Find(Reads, action => Access.IsDenied(request, on, action)) is { } read && !Access.Allows(request, on, read))
        {
            throw S3Error.AccessDenied.Because(
                $"Access Denied: a rule for {keys} would copy objects for which a policy denies you {read}.");
        }
    }
}
