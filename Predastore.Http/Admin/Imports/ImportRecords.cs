using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Admin.Imports;

/// <summary>
/// Remembers the name of every imported identity. A repeated import could otherwise not tell a new key, user, group, policy or
/// LDAP mapping from one that an administrator has removed since, and would give the access back. A record outlives its identity,
/// and is written in the same change. From feature level 7 it also has the identity's origin and its <see cref="ImportBasis"/>.
/// </summary>
/// <param name="call">The change.</param>
/// <param name="origin">Null for an archive.</param>
internal sealed class ImportRecords(IamCall call, ImportOrigin? origin)
{
    private readonly Dictionary<string, IdentityRow> _recorded = [];
    private readonly HashSet<string> _written = [];
    private uint _level;

    public async Task LoadAsync(IEnumerable<(IdentityType Kind, string Name)> names)
    {
        if (call.Gate.Store.FeatureLevel < Feature.ImportRecords)
            return;
        _level = Math.Min(call.Gate.Store.FeatureLevel, await call.LevelOfSitesAsync());
        IEnumerable<string> ids = names.Select(one => IdOf(one.Kind, one.Name)).Distinct();
        foreach (IdentityRow record in await call.FindAsync(IdentityType.IdentityImportRecord, ids))
            _recorded[record.Id] = record;
    }

    public bool Has(IdentityType kind, string name) => Find(kind, name) is not null;

    public IdentityRow? Find(IdentityType kind, string name) => _recorded.GetValueOrDefault(IdOf(kind, name));

    /// <summary>The basis on which an item is compared with its row; a missing row is overwritten.</summary>
    public ImportBasis BasisOf(ImportedItem item, IdentityRow? row, bool replace)
    {
        if (row is null || replace || origin is null
            || Find(KindOf(item), item.Name) is not { } record || !origin.MayOwn(record))
            return new ImportBasis([]) { Overwrites = row is null || replace };
        return new ImportBasis(record.Tags.Select(fact => KeyValuePair.Create(fact.Name, fact.Value)))
        {
            IsOfSource = origin.Owns(record),
            IsUnedited = record.Description.Length == 0 && row.Changed <= record.Changed,
        };
    }

    /// <summary>Records an item, or updates its record if that is this source's.</summary>
    /// <param name="item">The item.</param>
    /// <param name="basis">After the comparison.</param>
    /// <param name="isAsInSource">True if the row now is as the item. The source then adopts a record of unknown origin.</param>
    public void Put(ImportedItem item, ImportBasis basis, bool isAsInSource)
    {
        string id = IdOf(KindOf(item), item.Name);
        IdentityRow? old = _recorded.GetValueOrDefault(id);
        bool isOwn = old is not null && origin?.Owns(old) == true;
        bool adopts = old is not null && isAsInSource && origin is not null
            && (origin.MayOwn(old) || old.Description == ImportOrigin.Archive);
        if (_level < (old is null ? Feature.ImportRecords : Feature.SafeMigrations) || !(old is null || isOwn || adopts))
            return;
        var record = new IdentityRow { Kind = IdentityType.IdentityImportRecord, Id = id, Name = id };
        record.CreatedMs = isOwn ? old!.CreatedMs : call.NowMs;
        if (_level >= Feature.SafeMigrations)
            record.Description = origin?.Label ?? ImportOrigin.Archive;
        if (_level >= Feature.SafeMigrations && origin is not null)
            record.Tags.AddRange(basis.Facts.Select(fact => new Pair { Name = fact.Key, Value = fact.Value }));
        if ((isOwn && record.Description == old!.Description && record.Tags.Equals(old.Tags)) || !_written.Add(id))
            return;
        call.Put(_recorded[id] = record);
    }

    public static IdentityType KindOf(ImportedItem item) => item switch
    {
        ImportedPolicy => IdentityType.IdentityPolicy,
        ImportedGroup => IdentityType.IdentityGroup,
        ImportedUser => IdentityType.IdentityUser,
        _ => IdentityType.IdentityKey,
    };

    // The hash keeps the ID short, whatever the length of a DN. Only the IDs of access keys are case-sensitive.
    private string IdOf(IdentityType kind, string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(
        $"{call.Account}/{(int)kind}/{(kind == IdentityType.IdentityKey ? name : Arns.Fold(name))}")));
}
