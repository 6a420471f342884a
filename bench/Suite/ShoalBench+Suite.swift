#if Tools
import ArgumentParser

extension ShoalBench {
  /// The commands with which the project measures and tests itself.
  static let suite = [
    CommandGroup(
      name: "Shoal's own benchmark",
      subcommands: [
        TourCommand.self, ResultsCommand.self, GoalsCommand.self, AblationCommand.self, CompareCommand.self,
        ViewsCommand.self, LifeguardCommand.self, BusyCommand.self, DiagnoseCommand.self, IdentitiesCommand.self,
        CRDTCommand.self,
        BuildCommand.self, MicroCommand.self, ScaleCommand.self, MessageCommand.self, BudgetCommand.self,
        PlacementCommand.self, StoreCommand.self, APICommand.self, ActorCommand.self, AgentsCommand.self,
        PollsCommand.self, ConsulCommand.self, SimCommand.self, CampaignCommand.self,
      ])
  ]
}
#endif
