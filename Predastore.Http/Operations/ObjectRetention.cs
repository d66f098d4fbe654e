using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>GET and PUT object?retention. What may change is decided where the change is applied.</summary>
internal static class ObjectRetention
{
    public static async Task GetAsync(S3Request request)
    {
        QueryResult found = await ObjectLocks.FindAsync(request);
        if (found.Version.Retention is not { Mode: not LockMode.LockNone } retention)
            throw new S3Exception(S3Error.NoSuchObjectLockConfiguration);
        await request.WriteAsync(xml => xml.Declaration().Root("Retention").Element("Mode", LockModes.Name(retention.Mode))
            .Element("RetainUntilDate", HttpDate.FormatIsoExact(retention.UntilMs)).Close());
    }

    public static async Task PutAsync(S3Request request)
    {
        await ObjectLocks.RequireLocksAsync(request);
        (QueryResult found, Retention retention) = await NamedVersion.FindAsync(request, () => ReadAsync(request), retention => new Written(Retention: retention));
        UpdateVersion update = NamedVersion.Update(request, found);
        update.SetRetention = retention;
        update.BypassGovernance = DeleteObject.Bypass(request, new Subject(found.Bucket, request.Key, found.Version, request.VersionId, new Written(Retention: retention)));
        VersionRow changed = await NamedVersion.ExecuteAsync(request, found, update);
        ListenBucket.Tell(request, found.Bucket, changed, EventNames.RetentionPut);
        await request.Empty(StatusCodes.Status200OK);
    }

    // If both are missing, remove the retention, if that is allowed.
    private static async Task<Retention> ReadAsync(S3Request request)
    {
        XmlNode root = await request.ReadXmlAsync("Retention", mustHaveDigest: true);
        string? mode = root.TextOf("Mode"), until = root.TextOf("RetainUntilDate");
        if (mode is null && until is null)
            return new Retention();
        return LockModes.Parse(mode) is { } known && HttpDate.TryParseIso(until, out long untilMs)
            ? new Retention { Mode = known, UntilMs = untilMs }
            : throw new S3Exception(S3Error.MalformedXml);
    }
}

/// <summary>GET and PUT object?legal-hold.</summary>
internal static class ObjectLegalHold
{
    public static async Task GetAsync(S3Request request)
    {
        QueryResult found = await ObjectLocks.FindAsync(request);
        if (!found.Version.LegalHold && !found.Version.LegalHoldKnown)
            throw new S3Exception(S3Error.NoSuchObjectLockConfiguration);
        await request.WriteAsync(xml => xml.Declaration().Root("LegalHold")
            .Element("Status", found.Version.LegalHold ? "ON" : "OFF").Close());
    }

    public static async Task PutAsync(S3Request request)
    {
        await ObjectLocks.RequireLocksAsync(request);
        (QueryResult found, bool hold) = await NamedVersion.FindAsync(request, () => ReadAsync(request), hold => new Written(LegalHold: hold));
        UpdateVersion update = NamedVersion.Update(request, found);
        update.LegalHold = hold;
        VersionRow changed = await NamedVersion.ExecuteAsync(request, found, update);
        ListenBucket.Tell(request, found.Bucket, changed, EventNames.LegalHoldPut);
        await request.Empty(StatusCodes.Status200OK);
    }

    private static async Task<bool> ReadAsync(S3Request request)
        => (await request.ReadXmlAsync("LegalHold", mustHaveDigest: true)).TextOf("Status") switch
        {
            "ON" => true,
            "OFF" => false,
            _ => throw new S3Exception(S3Error.MalformedXml),
        };
}

/// <summary>What the two have in common.</summary>
internal static class ObjectLocks
{
    /// <summary>The version, in a bucket with object lock.</summary>
    /// <exception cref="S3Exception">InvalidRequest without object lock, NoSuchKey, NoSuchVersion, AccessDenied.</exception>
    public static async Task<QueryResult> FindAsync(S3Request request)
    {
        await RequireLocksAsync(request);
        return await NamedVersion.FindAsync(request);
    }

    /// <summary>Throws if the bucket has no object lock, and tells so only who may ask.</summary>
    /// <exception cref="S3Exception">InvalidRequest, AccessDenied.</exception>
    public static async Task RequireLocksAsync(S3Request request)
    {
        BucketRow bucket = await request.FindBucketAsync(request.Bucket);
        if (bucket.ObjectLock)
            return;
        Access.Require(request, bucket);
        throw S3Error.InvalidRequest.Because("Bucket is missing Object Lock Configuration");
    }
}
