using Predastore.Cluster.Tests.WholeStore.Checks;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Servers;

namespace Predastore.Cluster.Tests.WholeStore.Steps;

/// <summary>Clients that vanish in the middle of a request, or slow down to 250 bytes/s while other steps run.</summary>
internal static class StalledSteps
{
    private const int DropBytes = 125;

    private static readonly TimeSpan DropInterval = TimeSpan.FromMilliseconds(500), Patience = TimeSpan.FromMinutes(15);

    public static readonly Operation[] All = [new("stalled clients", 5, StepAsync), new("vanishing clients", 2, VanishAsync)];

    private static async Task<bool> StepAsync(Run run)
    {
        if (run.Stalled.Count > run.Random.Next(4))
        {
            await run.Stalled.Dequeue()();
            return true;
        }

        var release = new TaskCompletionSource();
        Func<Task>? check = run.Random.Next(3) switch
        {
            0 => Upload(run, release.Task),
            1 => await DownloadAsync(run, release.Task),
            _ => Administer(run, release.Task),
        };
        if (check is null)
            return false;
        run.Stalled.Enqueue(() =>
        {
            run.Log("a stalled client continues");
            release.SetResult();
            return check();
        });
        return true;
    }

    private static Task<Response> Send(Run run, Request request)
    {
        Member host = run.Random.Any(run.Site.Healthy)!;
        run.Log($"{request} at host {host.Number} stalls");
        return run.Gateway.SendAsync(request, host, Patience);
    }

    private static Task<Task> PauseAsync(Task release) => Task.WhenAny(release, Task.Delay(DropInterval));

    private static Request Slowly(Request request, int fastBytes, Task release) => request with
    {
        Writer = async stream =>
        {
            await stream.WriteAsync(request.Body[..fastBytes]);
            ReadOnlyMemory<byte> rest = request.Body[fastBytes..];
            for (; !release.IsCompleted && rest.Length > DropBytes; rest = rest[DropBytes..])
            {
                await stream.WriteAsync(rest[..DropBytes]);
                await stream.FlushAsync();
                await PauseAsync(release);
            }

            await release;
            await stream.WriteAsync(rest);
        },
    };

    private static Func<Task> Upload(Run run, Task release)
    {
        (Bucket bucket, string key, int fastBytes) = (run.Model.Buckets[0], run.Random.Key(), run.Random.Size());
        byte[] body = run.Random.Body(fastBytes + (600 * Dice.KiB));
        var version = new ObjectVersion(run.Model.Add(body));
        Request request = new Request("PUT", bucket.Name, key) { Body = body }.With(ObjectVersion.NameHeader, version.Name)
            .Encrypted(version.Encryption);
        Task<Response> sent = Send(run, Slowly(request, fastBytes, release));
        return () => run.ChangeAsync(bucket, request, [], [(key, version)], sent);
    }

    // The download must return the version that it began with, whatever happens to it.
    private static async Task<Func<Task>?> DownloadAsync(Run run, Task release)
    {
        if (run.AnyVersion((_, one) => run.Model.Bodies[one.Name!].Length > Dice.MiB) is not var (bucket, key, version))
            return null;
        var began = new TaskCompletionSource();
        Request request = new Request("GET", bucket.Name, key).Ask("versionId", version.Id).WithKeyFor(version.Encryption) with
        {
            Reader = async (stream, body) =>
            {
                began.SetResult();
                for (byte[] drop = new byte[DropBytes]; !release.IsCompleted; await PauseAsync(release))
                    await body.WriteAsync(drop.AsMemory(0, await stream.ReadAsync(drop)));
                await stream.CopyToAsync(body);
            },
        };
        Task<Response> sent = Send(run, request);
        await Task.WhenAny(sent, began.Task);
        return async () =>
        {
            if (await sent is { IsUnknown: false } response)
                Observer.RequireBytes(request, Finding.Expect(request, response).Body, run.Model.Bodies[version.Name!]);
        };
    }

    // An admin request needs its permission when it ends.
    private static Func<Task>? Administer(Run run, Task release)
    {
        if (run.Random.Any(run.Model.Users.Where(user => user.IsAdministrator)) is not { } admin
            || run.Model.Holder(admin.Key) is null)
            return null;
        Request request = AccessSteps.Identity("AddUser", ("UserName", run.Model.NewName("late")));
        byte[] padded = [.. Enumerable.Repeat((byte)' ', 250_000), .. request.Body.Span];
        request = request with { Caller = admin.Key, Body = padded };
        (Task<Response> sent, int changes) = (Send(run, Slowly(request, 0, release)), admin.Changes);
        return async () =>
        {
            if (await sent is { IsUnknown: false } response)
                Finding.Expect(request, response, !IsValid() ? [403] : admin.Changes == changes ? [200] : [200, 403]);
        };

        bool IsValid() => run.Model.Holder(admin.Key) is not null;
    }

    private static async Task<bool> VanishAsync(Run run)
    {
        (Bucket bucket, string key, byte[] body) = (run.AnyBucket()!, run.Random.Key(), run.Random.Body(1 + run.Random.Size()));
        int sentBytes = run.Random.Of(0, body.Length - 1, run.Random.Next(body.Length));
        var request = new Request("PUT", bucket.Name, key)
        {
            Body = body,
            IsChunked = run.Random.Chance(30),
            PayloadHash = Signature.Unsigned,
            Writer = async stream =>
            {
                await stream.WriteAsync(body.AsMemory(0, sentBytes));
                await stream.FlushAsync();
                throw new IOException("The client vanishes.");
            },
        };
        run.Log($"{request} ends after {sentBytes} bytes");
        await run.Machines.Connections.SendAsync(
            run.Site.Url(run.Random.Any(run.Site.Healthy)!), request, TimeSpan.FromSeconds(5));
        await run.RequireAsync(bucket, key, bucket[key]);
        return true;
    }
}
