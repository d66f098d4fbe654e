using CsCheck;
using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Sites;
using Predastore.Actors.Tests.Sites;
using Predastore.Testing;
using Kind = Predastore.Actors.Metadata.SiteCall.CallOneofCase;
using static Predastore.Testing.ByteFuzz;

namespace Predastore.Actors.Tests.Fuzz;

/// <summary>
/// What the other site sends. It holds the key, so it can sign anything. Each input is the life of two sites: a join, a
/// promotion, a rejoin and a switch. Messages of one kind are damaged on the way, and each is taken or refused.
/// </summary>
public sealed partial class FuzzSpecs
{
    // A life takes as long as this many inputs of the other targets.
    private const int InputsPerLife = 100;

    // Stands for the exchange of history tokens, which is no call of a site.
    private const Kind Tokens = (Kind)1000;

    private static readonly Kind[] Kinds = Enum.GetValues<Kind>();

    [Fact]
    public Task Site_call_should_be_answered_or_refused() => FuzzSitesAsync(damagesAnswers: false);

    [Fact]
    public Task Site_answer_should_be_heeded_or_refused() => FuzzSitesAsync(damagesAnswers: true);

    private static async Task FuzzSitesAsync(bool damagesAnswers)
    {
        var sound = new DamagedLine(Kind.None, [], damagesAnswers);
        await LiveAsync(sound);
        Assert.Equal(Kinds, sound.Carried.Order());

        await Gen.Select(Gen.Int[0, Kinds.Length], FieldEdit.Any.Array[1, 3].Array[1, 16]).Seeded().SampleAsync(
            input => LiveAsync(new DamagedLine(Kinds.Append(Tokens).ElementAt(input.Item1), new(input.Item2), damagesAnswers)),
            iter: Seconds > 0 ? -1 : Math.Max(1, Inputs / InputsPerLife), time: Seconds > 0 ? Seconds : -1, threads: 1);
    }

    private static async Task LiveAsync(DamagedLine line)
    {
        using var pair = new SitePair();
        pair.Upgrade();
        SiteContext[] parts = [.. new[] { pair.East, pair.West }.Select(
            site => site.Parts with { Open = remote => line.Around(site.Parts.Open(remote)) })];
        Job[] jobs = [.. parts.SelectMany(one => new[] { new SiteSender(one).Job, new SiteComparison(one).Job })];
        (SiteControl east, SiteControl west) = (new(parts[0]), new(parts[1]));
        pair.East.Make("plain");
        pair.East.Make("locked", isLocked: true);
        pair.East.SetKey("AKIA1", "secret");
        pair.East.Put("plain", "both", "old");
        await StepAsync(east.JoinAsync("dr", new RemoteRow { Name = "back", Address = pair.East.Name }, false, default), 3);

        await StepAsync(west.PromoteAsync(default), 0);
        var seal = new InnerSeal { Kind = InnerSealKind.InnerSealKms, Key = ByteString.CopyFromUtf8("same"), KeyId = "k" };
        pair.West.TryPut("plain", "both", "west");
        pair.East.TryPut("plain", "both", "east");
        pair.East.TryPut("locked", "sealed", new string('x', 40), row => row.InnerSeal = seal);
        pair.East.Store.Run(pair.East.KeyCommand("AKIA2", "secret"));
        pair.East.Store.Run(new Command { CreateBucket = new CreateBucket { Name = "late", Owner = "me" } });
        await StepAsync(west.RejoinAsync(skipsFailures: false, default), 8);
        await StepAsync(west.SwitchAsync(new SwitchoverOptions(), default), 3);
        if (pair.East.View is { Row.Leads: true } primary)
            await StepAsync(
                parts[0].CallAsync(primary, new SiteCall { Resign = true }, default), 1, typeof(ReplicationException));

        // An administrator must still be able to see what is wrong.
        foreach (SiteControl control in (SiteControl[])[east, west])
            Assert.All((await control.ReadAsync(default)).Warnings, Assert.NotNull);

        async Task StepAsync(Task command, int rounds, Type? refusal = null)
        {
            if ((await Record.ExceptionAsync(() => command))?.GetType() != refusal)
                await RefusableAsync(command);
            for (; rounds > 0; rounds--)
            {
                pair.Time.Advance(TimeSpan.FromSeconds(1));
                foreach (Job job in jobs)
                {
                    Task round = job.Round(new JobRound(CancellationToken.None));
                    if (await Record.ExceptionAsync(() => round) is not ReplicationException error || !job.Tolerates(error))
                        await RefusableAsync(round);
                }

                await RefusableAsync(pair.East.SendObjectsAsync());
                await RefusableAsync(pair.West.SendObjectsAsync());
            }
        }

        static async Task RefusableAsync(Task work)
        {
            if (await Record.ExceptionAsync(() => work) is not SiteException)
                await work;
        }
    }

    // Damaged calls go ahead of the true one. A damaged answer takes the place of the true one.
    private sealed class DamagedLine(Kind kind, Queue<FieldEdit[]> damages, bool damagesAnswers)
    {
        public HashSet<Kind> Carried { get; } = [];

        public Peer Around(IReplicationPeer peer) => new(async (request, body, cancel) =>
        {
            if (request.History is { } history && kind == Tokens && damages.TryDequeue(out FieldEdit[]? wrong))
            {
                if (damagesAnswers)
                    return FieldEdit.Apply(await peer.CallAsync(request, body, cancel), wrong);
                await peer.CallAsync(new ReplicationRequest(request) { History = FieldEdit.Apply(history, wrong) }, null, cancel);
            }

            if (request.Site is not { } call)
                return await peer.CallAsync(request, body, cancel);
            Carried.Add(call.CallCase);
            while (call.CallCase == kind && !damagesAnswers && damages.TryDequeue(out FieldEdit[]? edits))
            {
                ReplicationResponse told = await peer.CallAsync(
                    new ReplicationRequest { Site = FieldEdit.Apply(call, edits) }, null, cancel);
                Assert.True(told is { Error.Text.Length: > 0, Site: null } or { Error: null, Site.State: not null });
            }

            ReplicationResponse answer = await peer.CallAsync(request, body, cancel);
            return call.CallCase == kind && damages.TryDequeue(out FieldEdit[]? some) ? FieldEdit.Apply(answer, some) : answer;
        });
    }

    private sealed class Peer(
        Func<ReplicationRequest, Stream?, CancellationToken, Task<ReplicationResponse>> call) : IReplicationPeer
    {
        public Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
            => call(request, body, cancel);
    }
}
