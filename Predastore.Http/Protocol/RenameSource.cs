namespace Predastore.Http.Protocol;

/// <summary>The header <c>x-amz-rename-source</c>: <c>[/][bucket/]key</c>, percent-encoded once.</summary>
/// <param name="Key">The key of the source.</param>
/// <param name="OtherReading">The whole value, if the bucket name at its start could also be a folder; else null.</param>
internal sealed record RenameSource(string Key, string? OtherReading)
{
    public const string Header = "x-amz-rename-source";

    /// <exception cref="S3Exception">InvalidArgument, KeyTooLongError.</exception>
    public static RenameSource Parse(string header, string bucket)
    {
        if (header.Contains("?versionId=", StringComparison.Ordinal))
            throw Invalid("Only the current version of an object can be renamed. Omit the version ID.");
        if (!PercentCoding.TryDecode(header, plusIsSpace: false, out string path))
            throw Invalid($"{Header} is not valid percent-encoded UTF-8.");
        bool isAbsolute = path.StartsWith('/');
        string key = isAbsolute ? path[1..] : path;
        bool hasBucket = key.StartsWith(bucket + "/", StringComparison.Ordinal);
        if (hasBucket)
            key = key[(bucket.Length + 1)..];
        if (key.Length == 0)
            throw Invalid($"{Header} must name the object to rename, as KEY or /BUCKET/KEY.");
        if (key.EndsWith('/'))
            throw Invalid("A folder cannot be renamed. Rename each object in it.");
        ResourceName.CheckKey(key);
        return new RenameSource(key, hasBucket && !isAbsolute ? path : null);
    }

    public static S3Exception Invalid(string message) => S3Error.InvalidArgument.With("ArgumentName", Header, message);
}
