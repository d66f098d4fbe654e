using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that read at any host, as any caller.</summary>
internal static class ReadSteps
{
    public static readonly Operation[] All =
    [
        new("get", 8, GetAsync, "GetObject HeadObject GetObjectAttributes") { Percent = 100, RunsBeforeUpgrade = true },
        new("list", 2, ListAsync, "ListObjects ListObjectsV2") { Percent = 80, RunsBeforeUpgrade = true },
        new("verify all", 1, VerifyAsync, "ListBuckets HeadBucket ListObjectVersions") { Percent = 80, RunsBeforeUpgrade = true },
    ];

    private static async Task<bool> VerifyAsync(Run run)
    {
        await run.VerifyAsync();
        return true;
    }

    private static async Task<bool> GetAsync(Run run)
    {
        if (run.AnyVersion() is not var (bucket, key, version))
            return false;
        (Random random, byte[] body) = (run.Random, run.Model.Bodies[version.Name!]);
        bool isCurrent = version == bucket.Current(key);
        Caller caller = isCurrent ? AccessSteps.AnyCaller(run) : Caller.Root;
        Request request = new Request("GET", bucket.Name, key) { Caller = caller, IsPresigned = random.Chance(10) }
            .Ask("versionId", isCurrent ? null : version.Id).WithKeyFor(version.Encryption);
        int start = Math.Min(random.Size(), body.Length - 1), end = Math.Min(body.Length, start + 1 + random.Size());
        (request, int status, Range? range) = random.Next(8) switch
        {
            < 3 when body.Length > 0 => (request.With("range", $"bytes={start}-{end - 1}"), 206, start..end),
            3 when body.Length > 0 => (request.With("range", $"bytes=-{body.Length - start}"), 206, start..),
            4 => (request.With("if-none-match", version.ETag), 304, null),
            5 when caller == Caller.Root => (request.Ask("attributes").With("x-amz-object-attributes", "ObjectSize"), 200, null),
            _ => (request, 200, (Range?)Range.All),
        };
        bool isAllowed = run.Model.MayRead(caller, bucket, key, bucket.IsPublic || version.IsPublic);
        Response response = await run.Gateway.SettleAsync(request, random);
        Finding.Expect(request, response, isAllowed ? [status] : AccessSteps.Denied(caller));
        if (isAllowed && range is { } wanted)
            Observer.RequireBytes(request, response.Body, body.AsMemory(wanted));
        else if (isAllowed && status == 200)
            Finding.Unless(
                response.Field("ObjectSize") == $"{body.Length}", "wrong attributes", () => $"{request}: {response.Text}");
        return true;
    }

    private static async Task<bool> ListAsync(Run run)
    {
        (Bucket bucket, Random random) = (run.AnyBucket()!, run.Random);
        (string prefix, bool groups, bool isVersion2)
            = (random.Of("", "", "a", "a/", "b/"), random.Chance(50), random.Chance(60));
        Request request = new Request("GET", bucket.Name) { Caller = AccessSteps.AnyCaller(run) }.Ask("prefix", prefix)
            .Ask("delimiter", groups ? "/" : null).Ask("list-type", isVersion2 ? 2 : null).Ask("max-keys", random.Of(1, 2, 1000));
        if (!run.Model.MayRead(request.Caller, bucket, prefix, isPublic: false))
            return Finding.Expect(
                request, await run.Gateway.SettleAsync(request, random), AccessSteps.Denied(request.Caller)) is not null;
        string[] expected =
        [
            .. bucket.Objects.Select(one => one.Key).Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(key => groups && key.IndexOf('/', prefix.Length) is >= 0 and var slash ? key[..(slash + 1)] : key)
                .Distinct(),
        ];
        List<string> seen = [];
        for (bool isTruncated = true; isTruncated && seen.Count <= expected.Length;)
        {
            Response page = await run.Gateway.MustAsync(request, random);
            seen.AddRange(page.All("Contents", "CommonPrefixes").Select(entry => Response.Field(entry, "Key") ?? entry.Value)
                .Order(StringComparer.Ordinal));
            isTruncated = page.Field("IsTruncated") == "true";
            request = isVersion2 ? request.Ask("continuation-token", page.Field("NextContinuationToken"))
                : request.Ask("marker", page.Field("NextMarker") ?? seen.LastOrDefault());
        }

        Finding.Unless(seen.SequenceEqual(expected), "wrong listing", ()
            => $"{request} returned [{string.Join(", ", seen)}] instead of [{string.Join(", ", expected)}]");
        return true;
    }
}
