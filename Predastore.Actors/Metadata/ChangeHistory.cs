namespace Predastore.Actors.Metadata;

/// <content>What all steps have in common.</content>
public sealed partial class ChangeHistory
{
    internal HistoryToken? Token => Begin ?? Confirm ?? Lost ?? Accept ?? Fork;
}
