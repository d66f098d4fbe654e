using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using Step = Predastore.Actors.Metadata.ChangeLoss.StepOneofCase;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Records that data is lost, and removes the versions that an administrator gives up. Invariants:
/// <list type="bullet">
/// <item>a verdict counts only if no shard has moved and none of the disks was exchanged since the read began;</item>
/// <item>giving up is no deletion for replicas, migration sources or event targets, which may have the last good copy;</item>
/// <item>nothing that a lock protects is removed, because most of its bytes may still be readable.</item>
/// </list>
/// </summary>
internal sealed class LossCommands(ApplyContext context, ReplicationApplier replication)
{
    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Apply(ChangeLoss change) => change.StepCase switch
    {
        Step.Verdict => Record(change.Verdict),
        Step.Survey => Store(change.Survey),
        Step.GiveUp => new CommandResult { GivenUp = { change.GiveUp.Items.Select(GiveUp).ToList() } },
        _ => Refuse(ResultCode.ResultInvalidArgument, "The loss command names no step."),
    };

    private CommandResult Record(LossVerdict verdict)
    {
        if (Unchanged(verdict) is not { } data)
            return Refuse(ResultCode.ResultConflict);
        HealRow? heal = _rows.Heal(data.DataId);
        if (verdict.BadShards.Count == 0)
        {
            if (heal is not { IsLost: true })
                return Ok();
            (heal.LostIndex, heal.GivenUp) = (0, false);
        }
        else if (ProvesLoss(verdict, data))
        {
            heal ??= new HealRow { DataId = data.DataId, Reason = "lost", QueuedMs = context.TimeMs };
            RowRules.Assign(heal.Shards, heal.Shards.Union(verdict.BadShards).Order().ToList());
            heal.LostIndex = heal.IsLost ? heal.LostIndex : context.Index;
        }
        else
        {
            return Refuse(ResultCode.ResultInvalidArgument, "A loss needs more bad shards than the parity.");
        }

        context.Core.StoreHeal(data, heal);
        if (_rows.Counters().Loss is { LostRows: > 0, SinceMs: 0 } loss)
            loss.SinceMs = context.TimeMs;
        return Ok();
    }

    private CommandResult Store(LossSurvey survey)
    {
        if (_rows.Counters().Loss is not { LostRows: > 0 } loss || survey.Changes > loss.Changes
            || survey.Changes < loss.Survey?.Changes)
            return Refuse(ResultCode.ResultConflict);
        loss.Survey = survey;
        return Ok();
    }

    private static bool ProvesLoss(LossVerdict verdict, DataRow data) => verdict.BadShards.Distinct().Count() > data.ParityShards
        && verdict.BadShards.All(shard => shard < data.Placement.Count);

    private DataRow? Unchanged(LossVerdict verdict)
        => _rows.Data(verdict.DataId) is { } data && data.Generation == verdict.Generation
            && !data.Placement.Any(disk => _rows.Storage(disk)?.Renewed > verdict.ReadIndex) ? data : null;

    private GiveUpOutcome GiveUp(GiveUpVersion item)
    {
        if (item.Proof is not { } proof || Unchanged(proof) is not { } data || !ProvesLoss(proof, data)
            || _rows.Heal(data.DataId) is not { IsLost: true } || _rows.View.Get(item.Row.Span) is not { } value)
            return GiveUpOutcome.GiveUpChanged;
        return item.Row[0] switch
        {
            KeySchema.VersionTable when VersionRow.Parser.ParseFrom(value) is var row && Has(_rows.DataIdsOf(row)) => Remove(row),
            KeySchema.PastTable when PastRow.Parser.ParseFrom(value) is var row && Has(_rows.DataIdsOf(row.Version)) => Free(row),
            KeySchema.OpenUploadTable when ByteString.CopyFrom(KeySchema.UploadIdOfOpenUpload(item.Row.Span)) is var id
                && Has(_rows.DataIdsOfUpload(id)) => Abort(_rows.Upload(id)!),
            _ => GiveUpOutcome.GiveUpChanged,
        };

        bool Has(IEnumerable<(ByteString Id, uint Part)> named) => named.Any(one => one.Id == data.DataId);
    }

    private GiveUpOutcome Remove(VersionRow row)
    {
        if (ObjectLocking.Holds(row, context.ExpiryTimeMs, bypassGovernance: false))
            return Keep(row);
        if (_rows.RunningRestore(row.BucketId) is not null)
            return GiveUpOutcome.GiveUpRestoring;
        BucketRow bucket = _rows.Bucket(row.BucketId)!;
        context.Core.EraseVersion(bucket, row);

        // The version can never be sent, and its entry would hold back the recovery point for ever.
        foreach (BucketLink link in bucket.Links)
            replication.Backlog.Withdraw(replication.Streams.Get(link.Id), row);
        if (_rows.Past(KeySchema.Past(new PastRow { Version = row, Until = context.Index })) is { } kept)
            Free(kept);
        else
            DropLostParts(row.PartsId);
        return _rows.Newest(row.BucketId, row.Key) is { DeleteMarker: false } now && Stamp.IsBelow(now.Position, row.Position)
            ? GiveUpOutcome.GiveUpUncovered
            : GiveUpOutcome.GiveUpRemoved;
    }

    // The row stays without data, as after an eviction, so that a rewind restore names the key instead of deleting it.
    private GiveUpOutcome Free(PastRow row)
    {
        RewindRow state = context.Rewind.StateOf(row.Version.BucketId)!;
        if (RewindSettings.IsLocked(state))
            return Keep(row.Version);
        if (_rows.RunningRestore(state.BucketId) is not null)
            return GiveUpOutcome.GiveUpRestoring;
        context.Rewind.FreeData(state, row);
        DropLostParts(row.Version.PartsId);
        return GiveUpOutcome.GiveUpRemoved;
    }

    private GiveUpOutcome Abort(UploadRow upload)
    {
        context.Core.AbortUpload(_rows.Bucket(upload.BucketId)!, upload);
        DropLostParts(upload.UploadId);
        return _rows.Upload(upload.UploadId) is null ? GiveUpOutcome.GiveUpRemoved : GiveUpOutcome.GiveUpChanged;
    }

    private GiveUpOutcome Keep(VersionRow row)
    {
        foreach ((ByteString id, _) in _rows.DataIdsOf(row).ToList())
        {
            if (_rows.Heal(id) is { IsLost: true, GivenUp: false } heal)
                context.Core.StoreHeal(_rows.Data(id)!, new HealRow(heal) { GivenUp = true });
        }

        return GiveUpOutcome.GiveUpLocked;
    }

    // Garbage collection would do this later, and not at all during a safety hold. Until then, every backup would be incomplete.
    private void DropLostParts(ByteString uploadId)
    {
        if (_rows.Upload(uploadId) is not null)
            return;
        foreach (PartRow part in _rows.PartsWithData(uploadId).Where(part => _rows.Heal(part.DataId)?.IsLost == true).ToList())
            context.Core.DropPart(part);
    }
}
