using System.Buffers.Binary;
using System.Text;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Identities, and the audit trail that shares a row with them. Rows are written as they come, if nothing else in their account
/// has changed since they were read.
/// </summary>
internal readonly struct IdentityCommands(ApplyContext context)
{
    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Change(ChangeIdentities change)
    {
        var identities = new IdentityTables(_rows.Now);
        if (identities.Changed(change.Account) != change.Expected)
            return Refuse(ResultCode.ResultConflict);
        HashSet<(IdentityType Kind, string Id)> moving =
            [.. change.Deletes.Select(name => (name.Kind, name.Id)), .. change.Puts.Select(row => (row.Kind, row.Id))];
        HashSet<(IdentityType, string)> names = [];
        foreach (IdentityRow row in change.Puts)
        {
            if (identities.Find(row.Kind, row.Id) is { } old && old.Account != change.Account)
                return Refuse(ResultCode.ResultTaken, row.Id);
            if (!names.Add((row.Kind, row.Folded))
                || (identities.IdOf(change.Account, row.Kind, row.Folded) is { } other && !moving.Contains((row.Kind, other))))
                return Refuse(ResultCode.ResultTaken, row.Name);
        }

        IdentityRow[] replaced = [.. moving.Select(one => identities.Find(one.Kind, one.Id)).OfType<IdentityRow>()
            .Where(old => old.Account == change.Account)];
        if (StoreLimits.AdmitUsers(context, change.Puts.Count(IsUser) - replaced.Count(IsUser)) is { } tooMany)
            return tooMany;
        if (context.MasterKeys.AdmitSecrets(change.Puts.Select(row => row.Secret)) is { } retired)
            return retired;

        // Old rows go first: names may change hands within a command.
        foreach (IdentityRow old in replaced)
            Delete(old);

        foreach (IdentityRow row in change.Puts)
        {
            row.Account = change.Account;
            Put(row);
        }

        byte[] changed = new byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(changed, context.Index);
        _rows.PutRaw(KeySchema.AccountChanged(change.Account), changed);
        NoteChange(context.Index, change.Audit);
        return Ok();
    }

    /// <summary>Stores an identity and its entry in the index of names. Delete its old row first.</summary>
    public void Put(IdentityRow row)
    {
        row.Changed = context.Index;
        _rows.Put(KeySchema.Identity(row.Kind, row.Id), row);
        _rows.PutRaw(KeySchema.IdentityByName(row.Account, row.Kind, row.Folded), Encoding.UTF8.GetBytes(row.Id));
    }

    /// <summary>Deletes an identity that exists, and its entry in the index of names.</summary>
    public void Delete(IdentityRow row)
    {
        _rows.Delete(KeySchema.Identity(row.Kind, row.Id));
        _rows.Delete(KeySchema.IdentityByName(row.Account, row.Kind, row.Folded));
    }

    /// <summary>Makes the gateways drop the identities that they have cached.</summary>
    public void MarkChanged() => NoteChange(context.Index, null);

    /// <summary>Writes the audit row of any command.</summary>
    public void Record(AuditRow audit) => NoteChange(new IdentityTables(_rows.Now).Newest().Index, audit);

    private static bool IsUser(IdentityRow row) => row.Kind == IdentityType.IdentityUser;

    private void NoteChange(ulong identitiesChanged, AuditRow? audit)
    {
        byte[] newest = new byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(newest, identitiesChanged);
        BinaryPrimitives.WriteUInt64BigEndian(newest.AsSpan(8), Audit(new IdentityTables(_rows.Now).Newest().Audits, audit));
        _rows.PutRaw(KeySchema.Identities, newest);
    }

    private ulong Audit(ulong written, AuditRow? audit)
    {
        if (audit is null)
            return written;
        (audit.Number, audit.TimeMs) = (written + 1, context.TimeMs);
        _rows.Put(_rows.FeatureLevel < Feature.AuditKinds ? KeySchema.Audit(audit.Number) : NextPlaceOf(audit), audit);
        return audit.Number;
    }

    private byte[] NextPlaceOf(AuditRow audit)
    {
        AuditKind kind = audit.IsOfAdministrator ? AuditKind.Administration : context.Command.OpCase switch
        {
            Command.OpOneofCase.ChangeIdentities => AuditKind.Identities,
            Command.OpOneofCase.UpdateVersion => AuditKind.Objects,
            _ => AuditKind.Buckets,
        };
        ulong nth = new AuditTables(_rows.Now).Count(kind) + 1;
        byte[] count = new byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(count, nth);
        _rows.PutRaw(KeySchema.AuditCount(kind), count);
        return KeySchema.Audit(kind, nth);
    }
}
