using Predastore.Actors.Migration;
using Predastore.Http.Admin;
using Predastore.Http.Migration;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;

namespace Predastore.Http.Tests.Migration;

/// <summary>The admin actions of migrations on a gateway without disks.</summary>
internal static class MigrationAdmins
{
    public static IEnumerable<AdminAction> Of(Gate gate, string account)
        => new MigrationAdmin(gate, account, NodeOf(gate)).Actions();

    public static MigrationNode NodeOf(Gate gate)
        => new(new MigrationService(gate.Store, row => RemoteStore.Open(row, gate.Masters, gate.Time), gate.Time), () => true);
}
