using System.Collections.Concurrent;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Steps that go to the limits of counts, memory and space, in a bucket of their own.</summary>
internal static class LoadSteps
{
    public static readonly Operation[] All =
    [
        new("many parts", 1, ManyPartsAsync)
        {
            NeedsHealth = true, Seconds = 20, Percent = 20, Fits = one => one is { Peer: PeerRole.None, DelayMs: 0 },
        },
        new("burst", 1, BurstAsync) { NeedsHealth = true, Seconds = 15, Percent = 25 },
        new("overwrite flood", 1, FloodAsync) { NeedsHealth = true, Seconds = 30, Percent = 35, Fits = one => one.HasSmallDisks },
        new("fill the store", 1, FillAsync) { NeedsHealth = true, Seconds = 30, Percent = 35, Fits = one => one.HasSmallDisks },
    ];

    public static Task EachAsync(int count, int clients, Func<int, Task> work) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = clients }, async (number, _) => await work(number));

    public static Request Put(string bucket, string key, byte[] body)
        => new("PUT", bucket, key) { Body = body, PayloadHash = Signature.Unsigned };

    private static async Task<long> UsableBytesAsync(Run run)
        => (long)(await run.Gateway.StatusAsync(run.Site.Hosts[0]))!["space"]!["usableBytes"]!;

    // The parts share the data of one object, so that up to 50 GiB need not be sent.
    private static async Task<bool> ManyPartsAsync(Run run)
    {
        (string bucket, byte[] body) = (await BucketSteps.CreateScratchAsync(run), run.Random.Body(Dice.PartBytesMin));
        string? algorithm = run.Random.Of(null, "crc32", "crc32", "sha256", "sha512");
        string[] parts = new string[run.Random.Of(run.Random.Near(500, 1000), 1 + run.Random.Next(10_000), 10_000)];
        run.Log($"an upload of {parts.Length} parts with the checksum {algorithm}");
        await run.Gateway.MustAsync(
            algorithm is null ? Put(bucket, "part", body) : Put(bucket, "part", body).WithTrailer(algorithm));
        var request = new Request("POST", bucket, "large");
        Response created = await run.Gateway.MustAsync(
            request.Ask("uploads").With("x-amz-checksum-algorithm", algorithm?.ToUpperInvariant()));
        request = request.Ask("uploadId", created.Field("UploadId"));
        Request copy = request.With("x-amz-copy-source", $"/{bucket}/part") with { Method = "PUT" };
        await EachAsync(parts.Length, 16, async n
            => parts[n] = MultipartSteps.Element(n + 1, await run.Gateway.MustAsync(copy.Ask("partNumber", n + 1)), algorithm));
        await run.Gateway.MustAsync(request.Sending(MultipartSteps.Completion(parts)), run.Random);
        long start = run.Random.NextInt64(parts.Length) * body.Length;
        Request read = new Request("GET", bucket, "large").With("range", $"bytes={start}-{start + body.Length - 1}");
        Observer.RequireBytes(read, (await run.Gateway.MustAsync(read, run.Random)).Body, body);
        await BucketSteps.RemoveAsync(run, bucket);
        return true;
    }

    // Overload may get SlowDown, but must not break a connection, exceed the memory, or last.
    private static async Task<bool> BurstAsync(Run run)
    {
        (string bucket, int clients, int kind)
            = (await BucketSteps.CreateScratchAsync(run), run.Random.Of(16, 64, 100), run.Random.Next(4));
        byte[] body = run.Random.Body(run.Random.Near(4 * Dice.KiB, 128 * Dice.KiB, Dice.MiB));
        string tags = string.Join('&', Enumerable.Range(0, 10).Select(n => $"{n:d120}={n:d250}"));
        string rules = BucketSteps.IdleRules("r", 1000);
        await EachAsync(kind == 0 ? 1000 : 1, 8, n => run.Gateway.MustAsync(
            Put(bucket, $"{n:d1000}", kind == 0 ? [1] : body).With("x-amz-meta-long", $"{n:d1900}").With("x-amz-tagging", tags)));
        Request RequestOf(int n) => kind switch
        {
            0 => new Request("GET", bucket).Ask("list-type", 2),
            1 => new Request("PUT", bucket).Ask("lifecycle").Sending(rules),
            2 => new Request("GET", bucket, $"{0:d1000}"),
            _ => Put(bucket, $"{n % 20}", body),
        };
        run.Log($"{clients} clients at once: {RequestOf(0)}");
        Member host = run.Random.Any(run.Site.Hosts)!;
        run.Site.Trouble.Disturb();
        await EachAsync(2 * clients, clients, async n
            => Finding.Expect(RequestOf(n), await run.Gateway.SendAsync(RequestOf(n), host, TimeSpan.FromMinutes(3)), 200, 503));
        long peakMiB = run.Site[host].ResidentBytesMax / Dice.MiB;
        Finding.Unless(peakMiB <= 256 || !run.Deployment.HasLittleMemory || !S3dProcess.IsNative, "the memory limit was exceeded",
            () => $"host {host.Number} had {peakMiB} MiB of 256");
        await BucketSteps.RemoveAsync(run, bucket);
        return true;
    }

    // More is overwritten than the disks hold, so the rewind history must make room.
    private static async Task<bool> FloodAsync(Run run)
    {
        await run.QuiesceAsync();
        (string bucket, long usable) = (run.Model.NewName(Racers.Bucket), await UsableBytesAsync(run));
        await run.Gateway.MustAsync(new Request("PUT", bucket));
        run.Model.Moments.Clear();
        run.Site.Trouble.Disturb();
        byte[] body = [];
        for (long written = 0; written < 1.5 * usable; written += body.Length)
        {
            body = run.Random.Body((int)Math.Min(100 * Dice.MiB, usable / run.Random.Of(4, 10, 30)));
            // Only the start compresses, so that the disks fill.
            int start = Math.Min(body.Length, run.Random.Of(0, 256 * Dice.KiB, Dice.MiB));
            new Random(run.Random.Next()).NextBytes(body.AsSpan(start, Math.Min(Dice.MiB, body.Length - start)));
            for (int at = start + Dice.MiB; at < body.Length; at += Dice.MiB)
                Array.Copy(body, start, body, at, Math.Min(Dice.MiB, body.Length - at));
            await run.Gateway.MustAsync(Put(bucket, "image", body), run.Random);
        }

        var read = new Request("GET", bucket, "image");
        Observer.RequireBytes(read, (await run.Gateway.MustAsync(read)).Body, body);
        await run.Gateway.AdminAsync($"rewind set --bucket {bucket} --keep 0 --yes");
        await BucketSteps.RemoveAsync(run, bucket);
        await run.Gateway.HealAsync();
        return true;
    }

    // After 507, deleting some objects must make room for new ones.
    private static async Task<bool> FillAsync(Run run)
    {
        await run.QuiesceAsync();
        string bucket = await BucketSteps.CreateScratchAsync(run);
        byte[] body = Testing.Noise.Bytes(run.Random.Of(500_000, Dice.MiB + 1, 4 * Dice.MiB));
        run.Model.Moments.Clear();
        run.Site.Trouble.Disturb(Fault.DriveSeconds);
        ConcurrentBag<string> stored = [];
        await EachAsync(4, 4, async client =>
        {
            for (int n = 0, status = 0; status != 507; n++)
            {
                Request request = Put(bucket, $"{client}-{n}", body);
                await run.Gateway.RepeatAsync(Service.None, async ()
                    => (status = (await run.Gateway.SendAsync(request)).Status) is 200 or 507 ? null : $"{request} got {status}");
                if (status == 200)
                    stored.Add(request.Key!);
            }
        });
        string[] deleted = [.. stored.Order().Where(_ => run.Random.Chance(66))];
        run.Log($"{stored.Count} objects of {body.Length} bytes fit, of which {deleted.Length} are deleted");
        var read = new Request("GET", bucket, stored.Order().Last());
        Observer.RequireBytes(read, (await run.Gateway.MustAsync(read)).Body, body);
        await EachAsync(deleted.Length, 4, n => run.Gateway.MustAsync(new Request("DELETE", bucket, deleted[n])));
        await EachAsync(deleted.Length / 2, 4, n => run.Gateway.MustAsync(Put(bucket, $"new-{n}", body)));
        await BucketSteps.RemoveAsync(run, bucket);
        await run.Gateway.HealAsync();
        return true;
    }
}
