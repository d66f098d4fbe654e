using System.CommandLine;
using Predastore.Host.Commands.Admin.Damage;
using Predastore.Host.Commands.Admin.Identities;
using Predastore.Host.Commands.Admin.Migration;
using Predastore.Host.Commands.Admin.Remotes;
using Predastore.Host.Commands.Admin.Replication;
using Predastore.Host.Commands.Admin.Rewind;
using Predastore.Host.Commands.Admin.Sites;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin AREA VERB</c>: changes a running cluster. One line for each area.</summary>
internal static class AdminCommand
{
    public static Command Create(CommandContext context)
    {
        var admin = new Command("admin", "Manage a running store: users, disks, hosts, backups, settings and more.")
        {
            ProblemCommands.Create(context),
            AlertCommands.Create(context),
            NodeCommands.Create(context),
            ReplicaCommands.Create(context),
            StorageCommands.Create(context).WithAlias("storage"),
            CodeCommands.Create(context).WithAlias("code"),
            CompressionCommands.Create(context),
            CensusCommand.Create(context).WithAlias("census"),
            DamageCommands.Create(context),
            TraceCommand.Create(context),
            HistoryCommand.Create(context),
            SettingsCommands.Create(context),
            UpgradeCommand.Create(context),
            MasterKeyCommands.Create(context),
            RewindCommands.Create(context),
            BackupCommand.Create(context),
            RecoveryCommands.Create(context),
            RemoteCommands.Create(context),
            MigrationCommands.Create(context).WithAlias("move"),
            ReplicationCommands.Create(context),
            SiteCommands.Create(context),
            ImportCommand.Create(context),
            EncryptionKeyCommands.Create(context),
            ProviderCommands.Create(context),
            LdapCommands.Create(context),
            PublicAccessCommands.Create(context),
            LimitCommands.Create(context),
            QuotaCommands.Usage(context),
            QuotaCommands.Create(context),
            EventCommands.Create(context),
        };
        foreach (Command command in IdentityCommands.Create(context).Concat(AccessCommands.Create(context)))
            admin.Subcommands.Add(command);
        return admin;
    }
}
