namespace Predastore.Actors.Metadata;

/// <summary>
/// The feature level from which a cluster has each feature. Nothing of a feature is written or sent below its level.
/// </summary>
public static class Feature
{
    /// <summary>A disk that was replaced is taken back when it returns to its node.</summary>
    public const uint DiskReturns = 3;

    /// <summary>A row of the audit in any command.</summary>
    public const uint Audit = 2;

    /// <summary>Rows of the audit that are kept apart by their <see cref="AuditKind"/>.</summary>
    public const uint AuditKinds = 3;

    /// <summary>A change of a bucket that holds only if nothing else has changed the bucket since it was read.</summary>
    public const uint BucketGeneration = 3;

    /// <summary>
    /// Sessions that carry tags, a source identity and the key that made them, and the end of all sessions of a root.
    /// </summary>
    public const uint SessionFacts = 3;

    /// <summary>The certificates of the CA of an OpenID Connect provider in its row.</summary>
    public const uint ProviderCa = 3;

    /// <summary>The headers that began a multipart upload in its row, so that policies judge its parts by them.</summary>
    public const uint UploadHeaders = 3;

    /// <summary>The document of a bucket which says that a client has switched MFA delete off.</summary>
    public const uint MfaDeleteOff = 3;

    /// <summary>Websites that redirect to a host name with a path.</summary>
    public const uint RedirectPaths = 3;

    /// <summary>Rules of notifications whose events have the names and the form of MinIO.</summary>
    public const uint MinioEvents = 3;
}
