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
/// and is written in the same change.
/// </summary>
internal sealed class ImportRecords(IamCall call)
{
    private readonly HashSet<string> _recorded = [];
    private bool _isWritable;

    public async Task LoadAsync(IEnumerable<(IdentityType Kind, string Name)> names)
    {
        if (call.Gate.Store.FeatureLevel < Feature.ImportRecords)
            return;
        _isWritable = await call.LevelOfSitesAsync() >= Feature.ImportRecords;
        IEnumerable<string> ids = names.Select(one => IdOf(one.Kind, one.Name)).Distinct();
        _recorded.UnionWith((await call.FindAsync(IdentityType.IdentityImportRecord, ids)).Select(row => row.Id));
    }

    public bool Has(IdentityType kind, string name) => _recorded.Contains(IdOf(kind, name));

    public void Add(ImportedItem item)
    {
        string id = IdOf(KindOf(item), item.Name);
        if (_isWritable && _recorded.Add(id))
            call.Put(new IdentityRow { Kind = IdentityType.IdentityImportRecord, Id = id, Name = id, CreatedMs = call.NowMs });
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
