using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>
/// Handles the calls of the other site. Checks of role and site epoch can be stale by the time a change is applied, so the state
/// machine repeats them for each change. Thread-safe.
/// </summary>
public sealed partial class SiteReceiver(SiteContext context)
{
    private const int PieceBytesMax = 192 << 10;

    private readonly SiteComparison _comparison = new(context);

    /// <summary>Handles a call whose signature has been verified. A refusal is returned in the response.</summary>
    /// <exception cref="StoreException">This cluster's metadata is unavailable.</exception>
    public async Task<ReplicationResponse> HandleAsync(ReplicationKeyRow key, SiteCall call, CancellationToken cancel)
    {
        if (!key.Site || call.From is null)
        {
            const string Reason = "The key is not a site key. Issue one with 's3d admin remote accept --site'.";
            return new ReplicationResponse { Error = ReplicationError.Of(ReplicationFaultKind.Denied, Reason) };
        }

        try
        {
            var query = new GetSite { HistoryKey = key.Id };
            SiteView view = await context.ReadAsync(query, cancel).ConfigureAwait(false);

            // A comparison changes no role.
            if (call.Compare is not null)
            {
                FactsResponse? compared = await _comparison.HandleAsync(view, key, call, cancel).ConfigureAwait(false);
                var facts = new SiteResponse { State = view.State, TracksHistory = view.DetectsRollbacks, Compared = compared };
                facts.FeatureLevel = view.ReportedLevel;
                return new ReplicationResponse { Site = facts };
            }

            await new CallerChecks(context, view, cancel).RequireNoCloneAsync(call.From).ConfigureAwait(false);
            if (await context.ApplyPeerStateAsync(view, call.From, call.FeatureLevel, cancel).ConfigureAwait(false))
                view = await context.ReadAsync(query, cancel).ConfigureAwait(false);

            var response = new SiteResponse { TracksHistory = view.DetectsRollbacks, FeatureLevel = view.ReportedLevel };
            response.RemovedMasterKeys.AddRange(SessionKeyRenewal.RemovedMasterKeys(view, context.Masters));
            await DispatchAsync(view, key, call, response, cancel).ConfigureAwait(false);
            response.State = (await context.ReadAsync(new GetSite(), cancel).ConfigureAwait(false)).State;
            return new ReplicationResponse { Site = response };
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

    private async Task DispatchAsync(
        SiteView view, ReplicationKeyRow key, SiteCall call, SiteResponse response, CancellationToken cancel)
    {
        using var secrets = new SiteSecrets(context.Masters, key.Secret);
        if (call.Join is { } offer)
        {
            await JoinAsync(call.From, offer, secrets, cancel).ConfigureAwait(false);
            return;
        }

        // An unknown caller gets only the state, from which it learns that this is not its peer.
        if (!view.Row.Knows(call.From))
            return;

        // This proves that this site is no test copy: the other site reaches it at its configured address, and an administrator
        // has requested a switchover or a rejoin.
        if (call.HandOver || call.From.Rejoin == RejoinPhase.RejoinOpen
            || (view.Row.Rejoin == RejoinPhase.RejoinOpen && call.From.Role == SiteRole.SiteFormer))
            await context.AllowContactAsync(view, cancel).ConfigureAwait(false);

        if (call.Settings is not null)
            await ReceiveSettingsAsync(view, call, secrets, cancel).ConfigureAwait(false);
        else if (call.Resign && view is { DetectsRollbacks: true, Row.Role: SiteRole.SiteStandby }
            && view.Row.Era == call.From.Era)
            await context.ChangeAsync(view, new ChangeSite { Resign = true }, cancel).ConfigureAwait(false);
        else if (call.Needs)
            response.Needs.AddRange(await ReadNeedsAsync(cancel).ConfigureAwait(false));
        else if (call.HandOver && view.Row.Era < call.From.Era)
            await context.ChangeAsync(view, new ChangeSite { TakeOver = call.From }, cancel).ConfigureAwait(false);
        else if (call is { Judge: not null } or { Notes: not null } or { Changed: not null } or { Seal: not null })
            await RejoinAsync(view, key, call, secrets, response, cancel).ConfigureAwait(false);
    }

    private async Task<IEnumerable<string>> ReadNeedsAsync(CancellationToken cancel)
        => (await context.ReadAsync(new GetSite { Needs = true }, cancel).ConfigureAwait(false)).Page.Needs;

    private async Task ReceiveSettingsAsync(SiteView view, SiteCall call, SiteSecrets secrets, CancellationToken cancel)
    {
        (SiteState from, SettingsPage page) = (call.From, call.Settings);
        if (view.Row.Role != SiteRole.SiteStandby || from.Era != view.Row.Era || !view.Row.Takes(page)
            || !await new CallerChecks(context, view, cancel).MayApplySettingsAsync(call).ConfigureAwait(false))
            return;

        RequireLevel(view, from);
        secrets.Import(page.Items);
        using (var keys = new KeyCache(context.Masters))
        {
            // Each site has its own bucket keys. This new key is used only if the bucket is new on this site.
            foreach (BucketRow bucket in page.Items.Select(item => item.Bucket).OfType<BucketRow>())
            {
                bucket.Keys.Clear();
                bucket.Keys.Add(keys.NewBucketKey(1));
            }
        }

        await StageInPiecesAsync(view, page, cancel).ConfigureAwait(false);
    }

    // A page can be larger than a Raft log entry. The nonce keeps the pieces of two concurrent deliveries apart.
    private async Task StageInPiecesAsync(SiteView view, SettingsPage page, CancellationToken cancel)
    {
        byte[] bytes = new SettingList { Items = { page.Items } }.ToByteArray();
        page.Items.Clear();
        ulong nonce = Entropy.NextUInt64();
        for (int number = 0, offset = 0; number == 0 || offset < bytes.Length; number++, offset += PieceBytesMax)
        {
            var piece = new SettingsPiece
            {
                Page = page,
                Nonce = nonce,
                Number = (uint)number,
                Part = ByteString.CopyFrom(bytes, offset, Math.Min(PieceBytesMax, bytes.Length - offset)),
                Ends = offset + PieceBytesMax >= bytes.Length,
            };
            await context.ChangeAsync(view, new ChangeSite { Piece = piece }, cancel).ConfigureAwait(false);
        }
    }

    // Settings of a higher feature level may contain fields that this site would silently ignore.
    private static void RequireLevel(SiteView view, SiteState from)
    {
        uint level = view.Result.Cluster.FeatureLevel;
        if (from.Level > level)
            throw new SiteException(
                $"The standby has feature level {level}, and the primary {from.Level}. Upgrade it.");
    }
}
