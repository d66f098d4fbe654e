using System.Security.Cryptography;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that write, copy, rename and delete objects.</summary>
internal static class WriteSteps
{
    public const string Until = "2099-01-01T00:00:00Z";

    private const int VersionsMax = 6;

    public static readonly Operation[] All =
    [
        new("put", 14, PutAsync, "PutObject PostObject") { Percent = 100, RunsBeforeUpgrade = true },
        new("copy", 5, CopyAsync, "CopyObject") { RunsBeforeUpgrade = true },
        new("rename", 3, RenameAsync, "RenameObject") { RunsBeforeUpgrade = true },
        new("delete", 4, DeleteAsync, "DeleteObject") { Percent = 80, RunsBeforeUpgrade = true },
        new("delete many", 2, DeleteManyAsync, "DeleteObjects") { RunsBeforeUpgrade = true },
    ];

    /// <summary>Chooses the name, encryption, tags, ACL and locks of a new version, and asks for them.</summary>
    /// <remarks>MinIO gets no ACL, which it would ignore, and no SSE-C, which would keep its migration open.</remarks>
    public static (Request Request, ObjectVersion Version) Describe(
        Run run, Bucket bucket, Request request, string name, bool isForMinio = false)
    {
        Random random = run.Random;
        string? encryption = random.Chance(55) ? null : random.Any(
        [
            ObjectVersion.Default, .. run.Model.KmsKeys.Select(key => "aws:kms " + key),
            .. run.Deployment.TlsEngine is null || isForMinio ? Array.Empty<string>() : [ObjectVersion.CustomerKey],
        ]);
        bool isRoot = request.Caller == Caller.Root, locks = isRoot && bucket.HasObjectLock;
        var version = new ObjectVersion(name)
        {
            Encryption = encryption ?? bucket.Encryption,
            Tags = isRoot && random.Chance(20) ? $"step={random.Next(1000)}" : "",
            IsPublic = isRoot && !bucket.IsReplicated && !isForMinio && random.Chance(10),
            HasLegalHold = locks && random.Chance(15),
            HasRetention = locks && random.Chance(15),
        };
        run.Features.Add(
            version.Encryption.Split(' ')[0] switch { "aws:kms" => "SSE-KMS", "AES256" => "SSE-S3", var other => other });
        request = request.With(ObjectVersion.NameHeader, name).Encrypted(encryption)
            .With("x-amz-tagging", version.Tags == "" ? null : version.Tags)
            .With("x-amz-acl", version.IsPublic ? "public-read" : null)
            .With("x-amz-object-lock-legal-hold", version.HasLegalHold ? "ON" : null);
        if (version.HasRetention)
            request = request.With("x-amz-object-lock-mode", "GOVERNANCE").With("x-amz-object-lock-retain-until-date", Until);
        return (request, version);
    }

    public static string ETagOf(byte[] body) => $"\"{Convert.ToHexStringLower(MD5.HashData(body))}\"";

    private static int[] Denial(Run run, Caller caller, Bucket bucket, string key)
        => run.Model.MayWrite(caller, bucket.Name, key) ? [] : AccessSteps.Denied(caller);

    private static (Bucket Bucket, string Key) Target(Run run)
    {
        (Bucket Bucket, string Key) target = (run.AnyBucket()!, run.Random.Key());
        for (int tries = 0; tries < 5 && target.Bucket[target.Key].Count >= VersionsMax; tries++)
            target = (run.AnyBucket()!, run.Random.Key());
        return target;
    }

    private static (Request Request, int[] Refusals) WithCondition(Run run, Bucket bucket, string key, Request request)
    {
        ObjectVersion? current = bucket.Current(key);
        return run.Random.Next(request.Caller == Caller.Root ? 14 : 0) switch
        {
            1 => (request.With("if-none-match", "*"), current is null ? [] : [412]),
            2 when current is not null => (request.With("if-match", current.ETag), []),
            3 => (request.With("if-match", "\"0123456789abcdef0123456789abcdef\""), [current is null ? 404 : 412]),
            _ => (request, Denial(run, request.Caller, bucket, key)),
        };
    }

    private static async Task<bool> PutAsync(Run run)
    {
        ((Bucket bucket, string key), Random random) = (Target(run), run.Random);
        byte[] body = random.Body();
        var plain = new Request("PUT", bucket.Name, key) { Body = body, Caller = AccessSteps.AnyCaller(run) };
        (Request request, ObjectVersion version) = Describe(run, bucket, plain, run.Model.Add(body));
        (request, int[] refusals) = WithCondition(run, bucket, key, request);
        version = version with { ETag = version.Encryption == ObjectVersion.CustomerKey ? null : ETagOf(body) };
        string algorithm = random.Of<string>(UploadStyles.Checksums), checksum = UploadStyles.Checksum(algorithm, body);
        ObjectVersion summed = version with { Checksum = $"{algorithm} {checksum}" };
        (string header, bool isSigned) = ("x-amz-checksum-" + algorithm, request.Caller != Caller.Anonymous);
        (request, version, refusals) = random.Next(version.IsLocked ? 2 : 10) switch
        {
            0 => (request.With(header, checksum), summed, refusals),
            1 => (request.WithTrailer(algorithm), summed, refusals),
            2 => (request.With(header, UploadStyles.Checksum(algorithm, [.. body, 1])), version, [.. refusals, 400]),
            3 when isSigned => (request with { IsPresigned = true }, version, refusals),
            4 => (request with { IsChunked = true, PayloadHash = Signature.Unsigned }, version, refusals),
            5 or 6 when isSigned && request.Headers.Count == 1 => (request.AsForm(), version, refusals),
            _ => (request, version, refusals),
        };
        await run.ChangeAsync(bucket, request, refusals, [(key, version)]);
        return true;
    }

    private static async Task<bool> CopyAsync(Run run)
    {
        if (run.AnyVersion() is not var (from, sourceKey, source))
            return false;
        (Bucket bucket, string key) = Target(run);
        bool replaces = run.Random.Chance(40) || (from, sourceKey) == (bucket, key);
        Request request = new Request("PUT", bucket.Name, key)
            .CopyOf(from.Name, sourceKey, source, namesVersion: source != from.Current(sourceKey) || run.Random.Chance(20));
        (request, ObjectVersion version)
            = Describe(run, bucket, request, replaces ? run.Model.Add(run.Model.Bodies[source.Name!]) : source.Name!);
        request = replaces ? request.With("x-amz-metadata-directive", "REPLACE")
            : request with { Headers = request.Headers.Remove(ObjectVersion.NameHeader) };
        (request, version) = version.Tags == "" ? (request, version with { Tags = source.Tags })
            : (request.With("x-amz-tagging-directive", "REPLACE"), version);
        (request, int[] refusals) = WithCondition(run, bucket, key, request);
        return (await run.ChangeAsync(bucket, request, refusals, [(key, version)])).IsSuccess;
    }

    private static async Task<bool> RenameAsync(Run run)
    {
        string key = run.Random.Key();
        if (run.AnyVersion() is not var (bucket, old, _) || bucket.Current(old) is not { } source || old == key
            || old.EndsWith('/') || key.EndsWith('/') || bucket.Source == Source.Peer)
            return false;
        Request request = new Request("PUT", bucket.Name, key).Ask("renameObject")
            .With("x-amz-rename-source", $"/{bucket.Name}/{Request.Escape(old)}");
        (string, ObjectVersion)[] writes = [(key, source with { IsPublic = false }), (old, ObjectVersion.Marker)];
        return (await run.ChangeAsync(bucket, request, source.IsLocked ? [403] : [], writes)).IsSuccess;
    }

    private static async Task<bool> DeleteAsync(Run run)
    {
        (Bucket bucket, string key) = run.Random.Chance(85) && run.AnyVersion() is var (home, name, _)
            ? (home, name)
            : Target(run);
        var request = new Request("DELETE", bucket.Name, key) { Caller = AccessSteps.AnyCaller(run) };
        await run.ChangeAsync(bucket, request, Denial(run, request.Caller, bucket, key), [(key, ObjectVersion.Marker)]);
        return true;
    }

    private static async Task<bool> DeleteManyAsync(Run run)
    {
        Bucket bucket = run.AnyBucket()!;
        string[] keys = [.. bucket.Keys.Keys.Where(_ => run.Random.Chance(40)).Append(run.Random.Key()).Distinct()];
        // Without versioning, absent keys only make the request large.
        int count = bucket.Versioning == Versioning.Off ? run.Random.Of(0, 100, 1000) : 0;
        IEnumerable<string> absent = Enumerable.Range(0, Math.Max(0, count - keys.Length)).Select(n => $"absent/{n:d60}");
        Request request = BucketSteps.Deletion(bucket.Name, keys.Concat(absent), isQuiet: false);
        await run.ChangeAsync(bucket, request, [], [.. keys.Select(key => (key, ObjectVersion.Marker))], SendAsync());
        return true;

        async Task<Response> SendAsync()
        {
            Func<bool> wasCalm = run.Site.Trouble.Watch();
            Response response = await run.Gateway.TryAsync(request, run.Random);
            if (!response.IsSuccess || !response.All("Code").Any())
                return response;
            Finding.Unless(!wasCalm(), "a request failed without a fault", () => $"{request} got {response.Text}");
            return response with { Status = 503 };
        }
    }
}
