using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>
/// Answers the calls of the other site. The state machine checks role and era again with each step. Thread-safe.
/// </summary>
public sealed partial class SiteReceiver(SiteParts parts)
{
    private const int PieceBytesMax = 192 << 10;

    private readonly SiteComparison _comparison = new(parts);

    /// <summary>Answers a call whose signature was checked. A refusal is in the answer.</summary>
    /// <exception cref="StoreException">This cluster does not answer.</exception>
    public async Task<ReplicationResponse> AnswerAsync(ReplicationKeyRow key, SiteCall call, CancellationToken cancel)
    {
        if (!key.Site || call.From is null)
        {
            const string Why = "The key is not that of a site. Issue one with 's3d admin remote accept --site'.";
            return new ReplicationResponse { Error = ReplicationError.Of(ReplicationFaultKind.Denied, Why) };
        }

        try
        {
            var query = new GetSite { HistoryKey = key.Id };
            SiteView view = await parts.ReadAsync(query, cancel).ConfigureAwait(false);

            // A comparison changes no role.
            if (call.Compare is not null)
            {
                FactsResponse? compared = await _comparison.AnswerAsync(view, key, call, cancel).ConfigureAwait(false);
                return new ReplicationResponse { Site = new() { State = view.State, TracksHistory = view.HasLevel, Compared = compared } };
            }

            await new CallerChecks(parts, view, cancel).RequireNoCloneAsync(call.From).ConfigureAwait(false);
            if (await parts.MeetAsync(view, call.From, cancel).ConfigureAwait(false))
                view = await parts.ReadAsync(query, cancel).ConfigureAwait(false);

            var answer = new SiteResponse { TracksHistory = view.HasLevel };
            await RunAsync(view, key, call, answer, cancel).ConfigureAwait(false);
            answer.State = (await parts.ReadAsync(new GetSite(), cancel).ConfigureAwait(false)).State;
            return new ReplicationResponse { Site = answer };
        }
        catch (ReplicationException error)
        {
            return new ReplicationResponse { Error = error.Error };
        }
        catch (SiteException error)
        {
            return new ReplicationResponse { Error = ReplicationError.Of(ReplicationFaultKind.Role, error.Message) };
        }
    }

    private async Task RunAsync(SiteView view, ReplicationKeyRow key, SiteCall call, SiteResponse answer, CancellationToken cancel)
    {
        using var secrets = new SiteSecrets(parts.Masters, key.Secret);
        if (call.Join is { } offer)
        {
            await JoinAsync(call.From, offer, secrets, cancel).ConfigureAwait(false);
            return;
        }

        // Anybody else learns from the state that he is wrong here.
        if (!view.Row.Knows(call.From))
            return;

        // The other site reaches this one at its configured address, and an administrator has asked for a switch or a rejoin.
        if (call.HandOver || call.From.Rejoin == RejoinPhase.RejoinOpen
            || (view.Row.Rejoin == RejoinPhase.RejoinOpen && call.From.Role == SiteRole.SiteFormer))
            await parts.AllowContactAsync(view, cancel).ConfigureAwait(false);

        if (call.Settings is not null)
            await TakeAsync(view, call, secrets, cancel).ConfigureAwait(false);
        else if (call.Resign && view is { HasLevel: true, Row.Role: SiteRole.SiteStandby } && view.Row.Era == call.From.Era)
            await parts.ChangeAsync(view, new ChangeSite { Resign = true }, cancel).ConfigureAwait(false);
        else if (call.Needs)
            answer.Needs.AddRange((await parts.ReadAsync(new GetSite { Needs = true }, cancel).ConfigureAwait(false)).Page.Needs);
        else if (call.HandOver && view.Row.Era < call.From.Era)
            await parts.ChangeAsync(view, new ChangeSite { TakeOver = call.From }, cancel).ConfigureAwait(false);
        else if (call is { Judge: not null } or { Notes: not null } or { Changed: not null } or { Seal: not null })
            await RejoinAsync(view, key, call, secrets, answer, cancel).ConfigureAwait(false);
    }

    private async Task TakeAsync(SiteView view, SiteCall call, SiteSecrets secrets, CancellationToken cancel)
    {
        (SiteState from, SettingsPage page) = (call.From, call.Settings);
        if (view.Row.Role != SiteRole.SiteStandby || from.Era != view.Row.Era || !view.Row.Takes(page)
            || !await new CallerChecks(parts, view, cancel).MayTakeAsync(call).ConfigureAwait(false))
            return;

        RequireLevel(view, from);
        secrets.Import(page.Items);
        using (var keys = new KeyCache(parts.Masters))
        {
            // Each site has bucket keys of its own. This one counts only if the bucket is new here.
            foreach (BucketRow bucket in page.Items.Select(item => item.Bucket).OfType<BucketRow>())
            {
                bucket.Keys.Clear();
                bucket.Keys.Add(keys.NewBucketKey(1));
            }
        }

        byte[] bytes = new SettingList { Items = { page.Items } }.ToByteArray();
        page.Items.Clear();
        ulong nonce = Entropy.NextUInt64();
        for (int number = 0, at = 0; number == 0 || at < bytes.Length; number++, at += PieceBytesMax)
        {
            var piece = new SettingsPiece
            {
                Page = page,
                Nonce = nonce,
                Number = (uint)number,
                Part = ByteString.CopyFrom(bytes, at, Math.Min(PieceBytesMax, bytes.Length - at)),
                Ends = at + PieceBytesMax >= bytes.Length,
            };
            await parts.ChangeAsync(view, new ChangeSite { Piece = piece }, cancel).ConfigureAwait(false);
        }
    }

    // Settings of a higher level may say things that the programs here would pass over.
    private static void RequireLevel(SiteView view, SiteState from)
    {
        uint level = view.Result.Cluster.FeatureLevel;
        if (from.Level > level)
            throw new SiteException(
                $"The standby has feature level {level}, and the primary {from.Level}. Upgrade it.");
    }
}
